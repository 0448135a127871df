//! Requests for pictures to the other members of the cluster.
//!
//! They use the public path of a picture, with the token that a photo needs. A request with
//! `Cache-Control: only-if-cached` is only answered with a picture that the member already has;
//! otherwise members could forward a request to each other without end.

use std::{sync::Arc, time::Duration};

use agora_api_base::{https::Https, response::reply::X_NODE, state::ApiState};
use agora_media::{library::logged_name, picture::PICTURE_BYTES_MAX};
use agora_raft::{DiskState, MemberStatus, Net, NetStream, Role, Status};
use blake3::Hash;
use bytes::Bytes;
use http::{
    HeaderValue, Method, Request, StatusCode,
    header::{CACHE_CONTROL, HOST},
};
use http_body_util::{BodyExt, Empty, Limited};
use hyper_util::rt::TokioIo;
use tokio::time::timeout;

use crate::photo_links::PhotoLinks;

/// Value of `Cache-Control` for a picture that the member must not request from others.
pub const ONLY_IF_CACHED: &str = "only-if-cached";
/// Maximum time for connecting to a member.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum time for one request to a member.
const MEMBER_TIMEOUT: Duration = Duration::from_secs(10);

/// A picture that a file names.
#[derive(Clone, Copy, Debug)]
pub struct NamedPicture {
    pub hash: Hash,
    /// Log index of the entry that names it. Only members that have applied this entry serve it.
    pub index: u64,
}

/// The result of a request for a picture.
pub enum Fetched {
    Picture(Bytes),
    /// All members have responded, and none has it.
    Lost,
    /// Not all members have responded, and the others do not have it.
    Unreachable,
}

/// Another member of the cluster.
pub struct OtherMember {
    id: u64,
    pub votes: bool,
    /// Address for HTTP, `host:port`.
    address: String,
    /// `None` means plain HTTP.
    https: Option<Arc<dyn Https>>,
    net: Arc<dyn Net>,
    links: PhotoLinks,
}

impl OtherMember {
    /// Requests a path that needs no key. An error of the connection is an [`std::io::Error`].
    pub async fn status_of(&self, path: &str) -> Result<StatusCode, AnyError> {
        Ok(send(self, Request::get(path)).await?.0)
    }

    async fn connect(&self) -> std::io::Result<Box<dyn NetStream>> {
        match &self.https {
            Some(https) => https.connect(&self.address).await,
            None => self.net.connect(&self.address).await,
        }
    }
}

/// Returns the other members, without learners that do not respond. Voters that respond and have disk
/// space come first.
pub fn others(api: &ApiState) -> Vec<OtherMember> {
    let Status { mut members, disks, .. } = api.status();
    members.retain(|member| member.id != api.node && !member.http_addr.is_empty());
    members.retain(|member| member.role != Role::Learner || member.is_reached());
    members.sort_by_key(|member| {
        (!member.is_reached(), member.role == Role::Learner, disks.state(member.id) >= DiskState::Full)
    });
    let other = |member: MemberStatus| OtherMember {
        id: member.id,
        votes: member.role != Role::Learner,
        address: member.http_addr,
        https: api.config.https.clone(),
        net: Arc::clone(&api.config.net),
        links: PhotoLinks::of(api),
    };
    members.into_iter().map(other).collect()
}

/// Requests a picture from one member after the other, until one has it undamaged.
pub async fn fetch(members: &[OtherMember], wanted: &NamedPicture) -> Fetched {
    let mut result = Fetched::Lost;
    for member in members {
        let address = &member.address;
        let request = request(member, Method::GET, wanted).header(CACHE_CONTROL, ONLY_IF_CACHED);
        match send(member, request).await {
            Ok((StatusCode::OK, picture)) if blake3::hash(&picture) == wanted.hash => return Fetched::Picture(picture),
            Ok((StatusCode::NOT_FOUND, _)) => {}
            Ok((status, _)) => {
                tracing::warn!(address, %status, picture = %logged_name(&wanted.hash), "a member sent something else instead of a picture");
                result = Fetched::Unreachable;
            }
            Err(error) => {
                tracing::debug!(address, %error, picture = %logged_name(&wanted.hash), "cannot request a picture from a member");
                result = Fetched::Unreachable;
            }
        }
    }
    result
}

/// Makes one of the members request a picture from this node and keep it. Returns whether a member
/// has it now.
pub async fn offer(members: &[OtherMember], offered: &NamedPicture) -> bool {
    for member in members {
        let address = &member.address;
        match send(member, request(member, Method::HEAD, offered)).await {
            Ok((StatusCode::OK, _)) => return true,
            Ok((status, _)) => {
                tracing::warn!(address, %status, picture = %logged_name(&offered.hash), "a member has not copied a picture")
            }
            Err(error) => {
                tracing::warn!(address, %error, picture = %logged_name(&offered.hash), "a member has not copied a picture")
            }
        }
    }
    false
}

fn request(member: &OtherMember, method: Method, picture: &NamedPicture) -> http::request::Builder {
    let path = member.links.link(&picture.hash.to_hex(), None);
    Request::builder().method(method).uri(path).header("min-index", picture.index)
}

type AnyError = Box<dyn std::error::Error + Send + Sync>;

/// Returns an error if another node than the member has answered: the address may be that of a load
/// balancer.
async fn send(member: &OtherMember, request: http::request::Builder) -> Result<(StatusCode, Bytes), AnyError> {
    let address = member.address.as_str();
    let request = request.header(HOST, address).body(Empty::<Bytes>::new())?;
    let exchange = async {
        let stream = timeout(CONNECT_TIMEOUT, member.connect()).await??;
        let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
        // It ends when the sender is dropped, and the sender returns its error.
        tokio::spawn(connection);
        let (head, body) = sender.send_request(request).await?.into_parts();
        if head.headers.get(X_NODE) != Some(&HeaderValue::from(member.id)) {
            return Err(format!("the HTTP address of node {} leads to something else", member.id).into());
        }
        let body = Limited::new(body, PICTURE_BYTES_MAX).collect().await?.to_bytes();
        Ok::<_, AnyError>((head.status, body))
    };
    timeout(MEMBER_TIMEOUT, exchange).await?
}
