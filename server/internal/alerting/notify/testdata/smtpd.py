"""An SMTP server for tests: smtpd.py MODE CERTIFICATE KEY, with MODE starttls, tls or none.

It prints its port, then each mail as a line of JSON, decoded by Python's own mail parser.
The recipient gone@ is refused for good, busy@ for now, and grey@ the first time.
XOAUTH2 accepts the user hq@example.com with a token that starts with "good".
"""
import asyncio
import base64
import email
import email.policy
import json
import ssl
import sys

from aiosmtpd.smtp import SMTP, AuthResult

mode, certificate, key = sys.argv[1:]
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
if mode != "none":
    tls.load_cert_chain(certificate, key)


greylisted = {"grey": "451 greylisted"}


class Handler:
    async def auth_XOAUTH2(self, server, args):
        if base64.b64decode(args[1]).startswith(b"user=hq@example.com\x01auth=Bearer good"):
            return AuthResult(success=True)
        await server.challenge_auth('{"status":"401"}')  # as Gmail does; the client answers with an empty line
        return AuthResult(success=False, handled=False)

    async def handle_RCPT(self, server, session, envelope, address, options):
        refusal = {"gone": "550 no such user", "busy": "451 try later"}.get(address.split("@")[0])
        refusal = refusal or greylisted.pop(address.split("@")[0], None)
        if not refusal:
            envelope.rcpt_tos.append(address)
        return refusal or "250 OK"

    async def handle_DATA(self, server, session, envelope):
        mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
        html = mail.get_body(("html",))
        print(json.dumps({
            "to": envelope.rcpt_tos, "headers": {name: str(value) for name, value in mail.items()},
            "files": {part.get_filename(): part.get_payload(decode=True).decode(errors="replace") for part in mail.iter_attachments()},
            "text": mail.get_body(("plain",)).get_content(), "html": html and html.get_content(),
            "authenticated": bool(session.authenticated),
            "encrypted": server.transport.get_extra_info("ssl_object") is not None,
        }), flush=True)
        return "250 OK"


def authenticate(server, session, envelope, mechanism, data):
    return AuthResult(success=(data.login, data.password) == (b"banyan", b"right"), handled=False)


def connection():
    return SMTP(Handler(), hostname="localhost", authenticator=authenticate,
                tls_context=tls if mode == "starttls" else None, auth_require_tls=mode != "tls")


async def main():
    server = await asyncio.get_running_loop().create_server(connection, "127.0.0.1", 0, ssl=tls if mode == "tls" else None)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


asyncio.run(main())
