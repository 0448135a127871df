"""Three servers of aiosmtpd: mail_server.py CERTIFICATE KEY.

Prints their ports, then one line of JSON for each mail as Python parses it. The servers with TLS require a password.
"""

import asyncio
import email
import email.policy
import functools
import json
import logging
import ssl
import sys

from aiosmtpd.smtp import SMTP, AuthResult, Envelope, LoginPassword, Session


class Mailboxes:
    """Has no mailbox `unknown`, greylists `busy` once, and refuses the content of mails to `filtered`."""

    def __init__(self) -> None:
        self.greylisted: set[str] = set()

    async def handle_RCPT(self, _server: SMTP, _session: Session, envelope: Envelope, to: str, _: list[str]) -> str:
        if to.startswith("unknown@"):
            return "550 5.1.1 No such mailbox"
        if to.startswith("busy@") and to not in self.greylisted:
            self.greylisted.add(to)
            return "451 4.7.1 Greylisted"
        envelope.rcpt_tos.append(to)
        return "250 OK"

    async def handle_DATA(self, server: SMTP, session: Session, envelope: Envelope) -> str:
        if envelope.rcpt_tos[0].startswith("filtered@"):
            return "554 5.7.1 Looks like spam"
        assert envelope.original_content and isinstance(server.transport, asyncio.BaseTransport)
        mail = email.message_from_bytes(envelope.original_content, policy=email.policy.strict)
        parsed = {
            "to": envelope.rcpt_tos,
            "is_encrypted": server.transport.get_extra_info("ssl_object") is not None,
            "is_signed_in": bool(session.authenticated),
            "headers": {name.lower(): str(value) for name, value in mail.items()},
            "parts": {part.get_content_type(): part.get_content() for part in mail.walk() if not part.is_multipart()},
        }
        print(json.dumps(parsed), flush=True)
        return "250 Queued"


def sign_in(_server: SMTP, _session: Session, _envelope: Envelope, _mechanism: str, given: object) -> AuthResult:
    return AuthResult(success=given == LoginPassword(b"shop", "pass wörd".encode()), handled=False)


async def serve() -> None:
    logging.disable(logging.WARNING)
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.load_cert_chain(sys.argv[1], sys.argv[2])
    plain = functools.partial(SMTP, Mailboxes(), hostname="mail.test")
    guarded = functools.partial(plain, authenticator=sign_in, auth_required=True)
    # One server has only LOGIN, as that of Microsoft, and the other only PLAIN.
    starttls = functools.partial(guarded, tls_context=tls, require_starttls=True, auth_exclude_mechanism=["PLAIN"])
    implicit = functools.partial(guarded, auth_require_tls=False, auth_exclude_mechanism=["LOGIN"])
    loop = asyncio.get_running_loop()
    servers = {
        "NONE": await loop.create_server(plain, "127.0.0.1", 0),
        "STARTTLS": await loop.create_server(starttls, "127.0.0.1", 0),
        "TLS": await loop.create_server(implicit, "127.0.0.1", 0, ssl=tls),
    }
    print(json.dumps({name: server.sockets[0].getsockname()[1] for name, server in servers.items()}), flush=True)
    await asyncio.Event().wait()


asyncio.run(serve())
