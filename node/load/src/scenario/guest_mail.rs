//! The mail server of `agora bench storefront`. It accepts every mail, and keeps only who still waits for one.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    io,
    net::Ipv4Addr,
    rc::Rc,
    time::Duration,
};

use anyhow::ensure;
use serde_json::json;
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader},
    net::TcpListener,
    task::spawn_local,
    time::Instant,
};

use super::pages::create;
use crate::{engine::wait, ground::Ground};

/// Time without a mail after which the remaining ones count as missing.
const SILENCE_MAX: Duration = Duration::from_secs(30);
/// Maximum number of guests who have ordered and have no mail. A run with more fails.
const GUESTS_MAX: usize = 1_000_000;

#[derive(Default)]
pub struct GuestMail {
    /// Addresses of the guests who have paid, and have no mail yet.
    awaited: RefCell<BTreeSet<String>>,
    /// Addresses of the guests who have ordered. A mail can be faster than the response to their payment.
    paying: RefCell<BTreeSet<String>>,
    has_overflowed: Cell<bool>,
    received: Cell<u64>,
    /// Number of mails beyond one for each order. A change of the leader may cause some.
    duplicates: Cell<u64>,
    /// Number of mails that were outstanding after the load, and the time that they took.
    backlog: Cell<(usize, Duration)>,
}

impl GuestMail {
    /// Starts the server, and makes it the shop's channel.
    pub async fn start(ground: &Ground) -> anyhow::Result<Rc<GuestMail>> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let port = listener.local_addr()?.port().to_string();
        let mail = Rc::new(GuestMail::default());
        spawn_local(Rc::clone(&mail).listen(listener));

        let shop = ground.shop()?;
        let links = json!({"public_url": format!("http://{}", ground.cluster.endpoints[0])});
        shop.patch("/api/v2/settings", "links", "*", &links).await?.success()?;
        let settings =
            json!({"host": "127.0.0.1", "port": port, "security": "NONE", "from_address": "shop@example.com"});
        let channel = json!({"service": "SMTP", "name": "Mail", "settings": settings});
        create(&shop, "notification-channels", "mail", channel).await?;
        Ok(mail)
    }

    async fn listen(self: Rc<Self>, listener: TcpListener) {
        while let Ok((stream, _)) = listener.accept().await {
            let mail = Rc::clone(&self);
            spawn_local(async move { mail.serve(stream).await });
        }
    }

    async fn serve(&self, mut stream: impl AsyncRead + AsyncWrite + Unpin) -> io::Result<()> {
        stream.write_all(b"220 bench\r\n").await?;
        let mut lines = BufReader::new(stream).lines();
        let mut recipient = String::new();

        while let Some(command) = lines.next_line().await? {
            if let Some(address) = command.strip_prefix("RCPT TO:") {
                address.trim_matches(['<', '>']).clone_into(&mut recipient);
            }
            if command == "DATA" {
                lines.get_mut().write_all(b"354 continue\r\n").await?;
                while lines.next_line().await?.ok_or(io::ErrorKind::UnexpectedEof)? != "." {}
                self.receive(&recipient);
            }
            lines.get_mut().write_all(b"250 ok\r\n").await?;
        }
        Ok(())
    }

    fn receive(&self, address: &str) {
        self.received.set(self.received.get() + 1);
        if !self.awaited.borrow_mut().remove(address) && !self.paying.borrow_mut().remove(address) {
            self.duplicates.set(self.duplicates.get() + 1);
        }
    }

    pub fn note_order_of(&self, address: &str) {
        let mut paying = self.paying.borrow_mut();
        if paying.len() + self.outstanding() < GUESTS_MAX {
            paying.insert(address.to_owned());
        } else {
            self.has_overflowed.set(true);
        }
    }

    pub fn expect_for(&self, address: &str) {
        if self.paying.borrow_mut().remove(address) {
            self.awaited.borrow_mut().insert(address.to_owned());
        }
    }

    fn outstanding(&self) -> usize {
        self.awaited.borrow().len()
    }

    /// Waits for the outstanding mails, as long as they keep arriving.
    pub async fn drain(&self) {
        let start = Instant::now();
        let backlog = self.outstanding();

        while self.outstanding() > 0 {
            let before = self.outstanding();
            wait(Instant::now() + SILENCE_MAX, || self.outstanding() != before).await;
            if self.outstanding() == before {
                break;
            }
        }
        self.backlog.set(self.backlog.get().max((backlog, start.elapsed())));
    }

    /// Returns the line for the report, or an error if a mail is missing.
    pub async fn verify(&self) -> anyhow::Result<(String, String)> {
        ensure!(!self.has_overflowed.get(), "more than {GUESTS_MAX} guests were without a mail at once");
        self.drain().await;
        ensure!(self.outstanding() == 0, "{} guests have paid and received no mail", self.outstanding());

        let (late, took) = self.backlog.get();
        let received = self.received.get();
        let line = match late {
            0 => format!("{received} received"),
            _ => format!("{received} received, the last {late} within {:.1} s after the load", took.as_secs_f64()),
        };
        Ok(("mails".to_owned(), format!("{line}; duplicates: {}", self.duplicates.get())))
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{join, sink};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn each_guest_needs_a_complete_mail_of_their_own() {
        let mail = GuestMail::default();
        let send = |text: &'static str| mail.serve(join(text.as_bytes(), sink()));
        mail.note_order_of("a");
        mail.note_order_of("b");

        send("RCPT TO:<a>\r\nDATA\r\n.\r\nRCPT TO:<a>\r\nDATA\r\n.\r\n").await.unwrap();
        mail.expect_for("a");
        mail.expect_for("b");
        send("RCPT TO:<b>\r\nDATA\r\n..\r\n").await.unwrap_err();
        assert_eq!(mail.verify().await.unwrap_err().to_string(), "1 guests have paid and received no mail");

        send("RCPT TO:<b>\r\nDATA\r\nPaid\r\n.\r\n").await.unwrap();
        assert!(mail.verify().await.unwrap().1.ends_with("duplicates: 1"));
    }
}
