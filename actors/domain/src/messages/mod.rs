//! Messages to buyers and staff: their occasions, channels and templates, and the log of each one.

mod channel;
mod medium;
mod notification;
mod recipient;
mod restock_request;
mod scene;
mod template;
mod template_text;

pub use channel::{ChannelAction, ChannelService, ChannelStatus, NotificationChannel};
pub use medium::Medium;
pub use notification::{Addressee, Notification, NotificationAction, NotificationStatus, OpsProblem};
pub use recipient::{MessageRecipient, RecipientAction};
pub use restock_request::{RestockAction, RestockRequest, RestockStatus};
pub use scene::{Audience, Scene};
pub use template::NotificationTemplate;
pub use template_text::{LINK_VARIABLE, TemplateText, has_link_variable, scene_variables};
