//! Hashes and checks passwords.
//!
//! Hashing a password takes tens of milliseconds on purpose. One thread of low priority does it for
//! the whole node, so that many people who sign in at once do not delay orders.

use std::{
    sync::{
        OnceLock,
        mpsc::{SyncSender, TrySendError, sync_channel},
    },
    time::Duration,
};

use agora_api_base::{
    config::ApiConfig,
    parts::Part,
    response::problem::{ApiResult, Code, Problem},
};
use argon2::{
    Algorithm, Argon2, Params, Version,
    password_hash::{PasswordHasher, PasswordVerifier, phc::PasswordHash},
};
use tokio::sync::oneshot;

/// Maximum number of passwords that wait to be hashed.
const WAITING_MAX: usize = 128;
/// A hash that belongs to no password. It is checked for unknown accounts, so that the response
/// time does not tell which accounts exist.
const NO_PASSWORD: &str =
    "$argon2id$v=19$m=19456,t=2,p=1$YWdvcmEtbm8tcGFzc3dvcmQ$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

/// Returns the hash of a password as a PHC string. Takes tens of milliseconds.
///
/// # Errors
/// A message, if there is not enough memory.
pub fn hash_password(password: &str, salt: &[u8; 16]) -> Result<String, String> {
    let hashed: Result<PasswordHash, _> =
        argon2().and_then(|argon2| argon2.hash_password_with_salt(password.as_bytes(), salt));
    hashed.map(|hash| hash.to_string()).map_err(|error| format!("cannot hash the password: {error}"))
}

/// Whether a text is the hash of a password.
pub fn is_password_hash(text: &str) -> bool {
    PasswordHash::new(text).is_ok()
}

type Job = Box<dyn FnOnce() + Send>;

#[derive(Default)]
pub struct Passwords {
    thread: OnceLock<Option<SyncSender<Job>>>,
}

impl Passwords {
    /// Returns the hash of a password as a PHC string.
    ///
    /// # Errors
    /// 429 when too many passwords are being hashed.
    pub async fn hash(&self, password: String, salt: [u8; 16]) -> ApiResult<String> {
        let hashed = self.run(move || hash_password(&password, &salt)).await?;
        hashed.map_err(|error| Problem::new(Code::Internal, error))
    }

    /// Whether a password has this hash. `None` is the hash of an account that does not exist.
    ///
    /// # Errors
    /// 429 when too many passwords are being hashed.
    pub async fn is_right(&self, password: String, hash: Option<String>) -> ApiResult<bool> {
        let check = move || {
            let hash = hash.as_deref().unwrap_or(NO_PASSWORD);
            argon2().and_then(|argon2| argon2.verify_password(password.as_bytes(), hash)).is_ok()
        };
        self.run(check).await
    }

    async fn run<T: Send + 'static>(&self, job: impl FnOnce() -> T + Send + 'static) -> ApiResult<T> {
        let (done, result) = oneshot::channel();
        let job: Job = Box::new(move || {
            // Nobody waits for the result if the client has closed the connection.
            if !done.is_closed() {
                let _ = done.send(job());
            }
        });
        let thread = self.thread.get_or_init(start);
        let thread = thread.as_ref().ok_or_else(|| Problem::new(Code::Overloaded, "cannot start a thread"))?;
        match thread.try_send(job) {
            Ok(()) => {}
            Err(TrySendError::Full(_)) => {
                let problem = Problem::new(Code::RateLimited, "too many people are signing in at the same time");
                return Err(problem.after(Duration::from_secs(2)));
            }
            Err(TrySendError::Disconnected(_)) => return Err(stopped()),
        }
        result.await.map_err(|_| stopped())
    }
}

/// The parameters that OWASP recommends: 19 MiB, two passes, one lane.
fn argon2() -> argon2::password_hash::Result<Argon2<'static>> {
    let params = Params::new(19 * 1_024, 2, 1, None)?;
    Ok(Argon2::new(Algorithm::Argon2id, Version::V0x13, params))
}

/// Starts the thread that hashes all passwords. It ends with its sender.
fn start() -> Option<SyncSender<Job>> {
    let (jobs, waiting) = sync_channel::<Job>(WAITING_MAX);
    let run = move || {
        // Only for this thread, because Linux keeps priorities by thread. If it fails, signing in still works.
        let _ = rustix::process::setpriority_process(None, 10);
        while let Ok(job) = waiting.recv() {
            job();
        }
    };
    let started = std::thread::Builder::new().name("agora-passwords".to_owned()).spawn(run);
    match started {
        Ok(_) => Some(jobs),
        Err(error) => {
            tracing::error!(%error, "cannot start the thread that checks passwords; nobody can sign in on this node");
            None
        }
    }
}

fn stopped() -> Box<Problem> {
    Problem::new(Code::Overloaded, "this node is shutting down")
}

impl Part for Passwords {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_password_has_its_own_hash() {
        let passwords = Passwords::default();
        let hash = passwords.hash("correct horse".to_owned(), [7; 16]).await.unwrap();
        assert!(hash.starts_with("$argon2id$v=19$m=19456,t=2,p=1$"), "{hash}");
        assert_eq!(hash, passwords.hash("correct horse".to_owned(), [7; 16]).await.unwrap());
        let is_right = async |password: &str, hash: Option<&str>| {
            passwords.is_right(password.to_owned(), hash.map(str::to_owned)).await.unwrap()
        };
        assert!(is_right("correct horse", Some(&hash)).await);
        assert!(!is_right("correct horse ", Some(&hash)).await);
        assert!(!is_right("", None).await && !is_right("x", Some("damaged")).await);
        assert!(PasswordHash::new(NO_PASSWORD).is_ok(), "an unknown account would be answered at once");
    }
}
