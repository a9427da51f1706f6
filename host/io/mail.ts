/** One e-mail by SMTP. nodemailer is loaded with the first. */
const TIMEOUT_MS = 30_000;

export interface MailServer {
  /** smtp: takes STARTTLS where it is offered; smtps: begins with TLS. */
  readonly url: URL;
  readonly username?: string | undefined;
  readonly password?: string | undefined;
}

export interface Mail {
  readonly from: string;
  readonly to: string[];
  readonly subject: string;
  readonly text: string;
  readonly messageId: string;
  readonly references: string;
}

export async function sendMail(
  { url, username: user, password: pass = "" }: MailServer,
  mail: Mail,
): Promise<void> {
  const { createTransport } = await import("nodemailer");
  const host = url.hostname.replace(/^\[|\]$/g, "");
  const [secure, isLocal] = [url.protocol === "smtps:", /^(localhost|127\.[\d.]+|::1)$/.test(host)];
  const transport = createTransport({
    ...{ host, secure, port: Number(url.port) || (secure ? 465 : user === undefined ? 25 : 587) },
    ...{ connectionTimeout: TIMEOUT_MS, greetingTimeout: TIMEOUT_MS, socketTimeout: TIMEOUT_MS },
    // A local relay's certificate is mostly self-signed. No password leaves the machine in clear.
    ...(user === undefined ? { ignoreTLS: isLocal } : { auth: { user, pass }, requireTLS: !isLocal }),
  });
  try {
    // RFC 3834: no out-of-office answers.
    await transport.sendMail({ ...mail, headers: { "Auto-Submitted": "auto-generated" } });
  } finally {
    transport.close();
  }
}
