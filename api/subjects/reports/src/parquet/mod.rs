//! The facts as Parquet files: `download` serves them, and `upload` puts them into the bucket of `settings`.

mod board;
mod download;
pub mod report_export;
mod settings;
mod upload;

use agora_api_base::endpoint::Endpoint;

pub use self::{
    board::write_metrics,
    settings::paused,
    upload::{start, upload_facts},
};

pub fn endpoints() -> Vec<Endpoint> {
    [download::endpoints(), settings::endpoints()].concat()
}
