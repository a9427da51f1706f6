/** One e-mail by SMTP. nodemailer is loaded with the first. */
import { hostname } from "node:os";
import { domainToASCII } from "node:url";
import { requestError, TardigradeError } from "../../protocols/error.ts";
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
  /** The addresses that get this copy. The header names all of `to`. */
  readonly recipients: readonly string[];
  readonly subject: string;
  readonly text: string;
  readonly messageId: string;
  readonly references?: string;
  readonly attachments?: readonly { readonly filename: string; readonly content: Uint8Array }[];
}

/** The fields that nodemailer's errors and results have. */
interface Reply {
  readonly responseCode?: number | undefined;
  readonly response?: string | undefined;
  readonly recipient?: string | undefined;
  readonly accepted?: readonly string[] | undefined;
  readonly rejectedErrors?: readonly Reply[] | undefined;
}

/**
 * Rejects with REQUEST_INVALID if the server's refusal is final. If the server refuses or defers addresses,
 * the error's Map `byAddress` has an error for each of them, and the others have got the mail.
 */
export async function sendMail(
  { url, username: user, password: pass = "", tls }: MailServer,
  { recipients, attachments: files = [], ...mail }: Mail,
): Promise<void> {
  const { createTransport } = await import("nodemailer");
  const host = url.hostname.replace(/^\[|\]$/g, "");
  const [secure, isLocal] = [url.protocol === "smtps:", /^(localhost|127\.[\d.]+|::1)$/.test(host)];
  const transport = createTransport({
    ...{ host, secure, port: Number(url.port) || (secure ? 465 : user === undefined ? 25 : 587) },
    ...{ connectionTimeout: TIMEOUT_MS, greetingTimeout: TIMEOUT_MS, socketTimeout: TIMEOUT_MS },
    name: greetingName(hostname(), mail.from),
    // A local relay's certificate is mostly self-signed. No password leaves the machine in clear.
    tls: { ...clientTlsOptions(tls), rejectUnauthorized: !isLocal || tls !== undefined },
    ignoreTLS: isLocal && (user ?? tls) === undefined,
    requireTLS: tls !== undefined || (user !== undefined && !isLocal),
    ...(user !== undefined && { auth: { user, pass } }),
  });
  let reply: Reply;
  try {
    const envelope = { from: mail.from, to: [...recipients] };
    const attachments = files.map(({ filename, content }) => ({ filename, content: Buffer.from(content) }));
    // RFC 3834: no out-of-office answers.
    reply = await transport.sendMail({
      ...mail,
      attachments,
      envelope,
      headers: { "Auto-Submitted": "auto-generated" },
    });
  } catch (cause) {
    const { responseCode = 0, message, rejectedErrors } = cause as Error & Reply;
    if (rejectedErrors?.length) throw addressError(recipients, { rejectedErrors });
    if (responseCode >= 500) throw new TardigradeError("REQUEST_INVALID", message, { cause });
    if (!/certificate/i.test(message)) throw cause;
    throw new Error(
      `${url.host} is not trusted; check the receiver's tls.ca and tls.serverName (${message}).`,
      { cause },
    );
  } finally {
    transport.close();
  }
  if (reply.rejectedErrors?.length) throw addressError(recipients, reply);
}

/**
 * Returns the name for EHLO, which must be a full domain name (RFC 5321, section 2.3.5). A machine without
 * one greets with the sender's domain, because some relays refuse nodemailer's [127.0.0.1].
 */
export function greetingName(machine: string, from: string): string {
  const isFull =
    /^([a-z\d-]+\.)+[a-z][a-z\d-]*$/i.test(machine) && !/\.(local|localdomain|lan)$/i.test(machine);
  const domain = domainOf(from);
  // An empty name leaves the choice to nodemailer.
  return isFull ? machine : domain.includes(".") ? domain : "";
}

function addressError(recipients: readonly string[], { accepted = [], rejectedErrors = [] }: Reply): Error {
  const byAddress = new Map<string, Error>();
  for (const address of recipients) {
    const isSame = (other = ""): boolean => normalized(other) === normalized(address);
    if (accepted.some(isSame)) continue;
    const { responseCode = 0, response } =
      rejectedErrors.find(({ recipient }) => isSame(recipient)) ?? rejectedErrors[0] ?? {};
    byAddress.set(
      address,
      responseCode >= 500
        ? requestError(`${address} was refused (${response}).`)
        : new Error(`${address} was deferred (${response}).`),
    );
  }
  const sentences = [...byAddress.values()].map(({ message }) => message);
  if (accepted.length > 0) sentences.push("The other addresses were accepted.");
  return Object.assign(new Error(sentences.join(" ")), { byAddress });
}

/** nodemailer reports an address as it has sent it, which may differ from the settings in its spelling. */
function normalized(address: string): string {
  return `${address.slice(0, address.lastIndexOf("@")).replaceAll('"', "")}@${domainOf(address)}`;
}

function domainOf(address: string): string {
  return domainToASCII(address.slice(address.lastIndexOf("@") + 1));
}
