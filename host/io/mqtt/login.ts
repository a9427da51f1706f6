/** What a client needs to log in to another broker. */
import type { ClientTls } from "../tls/client-options.ts";

export interface BrokerLogin {
  readonly url: string;
  readonly username?: string;
  readonly password?: string;
  /** A secret that is sent as the user name. Unlike `username`, it never appears in a message. */
  readonly token?: string;
  readonly tls?: ClientTls;
  /** The URL of an HTTP proxy. */
  readonly proxy?: string;
}

export function usesTls(url: string): boolean {
  return /^(mqtts|wss|tls|ssl):/.test(url);
}
