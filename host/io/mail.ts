/** One e-mail by SMTP. nodemailer is loaded with the first. */
import { TardigradeError } from "../../protocols/error.ts";
import { type ClientTls, clientTlsOptions } from "./tls/client-options.ts";

const TIMEOUT_MS = 30_000;

export interface MailServer {
  /** smtp: takes STARTTLS where it is offered; smtps: begins with TLS. */
  readonly url: URL;
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  readonly tls?: ClientTls | undefined;
}

export interface Mail {
  readonly from: string;
  readonly to: string[];
  readonly subject: string;
  readonly text: string;
  readonly messageId: string;
  readonly references: string;
}

/** Rejects with REQUEST_INVALID if the server's refusal is final. */
export async function sendMail(
  { url, username: user, password: pass = "", tls }: MailServer,
  mail: Mail,
): Promise<void> {
  const { createTransport } = await import("nodemailer");
  const host = url.hostname.replace(/^\[|\]$/g, "");
  const [secure, isLocal] = [url.protocol === "smtps:", /^(localhost|127\.[\d.]+|::1)$/.test(host)];
  const transport = createTransport({
    ...{ host, secure, port: Number(url.port) || (secure ? 465 : user === undefined ? 25 : 587) },
    ...{ connectionTimeout: TIMEOUT_MS, greetingTimeout: TIMEOUT_MS, socketTimeout: TIMEOUT_MS },
    // A local relay's certificate is mostly self-signed. No password leaves the machine in clear.
    tls: { ...clientTlsOptions(tls), rejectUnauthorized: !isLocal || tls !== undefined },
    ignoreTLS: isLocal && (user ?? tls) === undefined,
    requireTLS: tls !== undefined || (user !== undefined && !isLocal),
    ...(user !== undefined && { auth: { user, pass } }),
  });
  try {
    // RFC 3834: no out-of-office answers.
    await transport.sendMail({ ...mail, headers: { "Auto-Submitted": "auto-generated" } });
  } catch (cause) {
    const { responseCode = 0, message } = cause as Error & { readonly responseCode?: number };
    if (responseCode >= 500) throw new TardigradeError("REQUEST_INVALID", message, { cause });
    if (!/certificate/i.test(message)) throw cause;
    throw new Error(
      `${url.host} is not trusted; check the receiver's tls.ca and tls.serverName (${message}).`,
      { cause },
    );
  } finally {
    transport.close();
  }
}
