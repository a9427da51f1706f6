/**
 * The certificate of one server while a gateway runs. Its files are looked at every LOOK_MS; renewed ones are
 * in force for new connections from then on. Files that do not fit each other, as in the middle of a renewal,
 * leave the former certificate in force and are read again at each look; when that lasts, there is an alert.
 */
import { statSync } from "node:fs";
import type { ErrorCode } from "../../protocols/table.ts";
import type { ErrorMonitor } from "../gateway/data/errors/error-monitor.ts";
import type { Clock, Dispose, Logger } from "../io/seams.ts";
import {
  type CertificateFiles,
  dateOf,
  type Identification,
  nameOf,
  readIdentification,
  validityOf,
} from "../io/tls/certificate.ts";
import { PemError } from "../io/tls/pem.ts";
import type { ServerTls } from "../io/tls/server-options.ts";
import { BELIEVED_FROM_MS } from "../model/wall-clock.ts";

export const LOOK_MS = 10_000;
/** A renewal may take so long to write its files before somebody is told. */
export const RENEWAL_MS = 60_000;

export interface ServerCertificateOptions {
  /** Which server: mqtt or http. */
  readonly server: string;
  readonly files: CertificateFiles;
  /** A file with a second key and its certificate, for clients that offer only RSA. */
  readonly rsaFile?: string;
  readonly clientCertificateRequired: boolean;
  /** The name that people type, where it is known. */
  readonly host?: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class ServerCertificate {
  readonly #options: ServerCertificateOptions;
  readonly #listeners = new Set<(renewed: ServerTls) => void>();
  /** Messages of the alerts that are raised, by their ids. */
  readonly #alerts = new Map<string, string>();
  #monitor: Pick<ErrorMonitor, "raise" | "clear"> | undefined;
  #stamps: string;
  #current: Identification & Pick<ServerTls, "rsa">;
  #unfit: { readonly sinceMs: number; readonly error: PemError } | undefined;
  #stop: Dispose;

  /** Throws PemError. */
  constructor(options: ServerCertificateOptions) {
    this.#options = options;
    this.#stamps = stampsOf(options);
    this.#current = this.#read();
    this.#stop = this.#arm();
  }

  get tls(): ServerTls {
    const current = this.#current;
    const { cert, key, rsa, ca } = current;
    const { clientCertificateRequired } = this.#options;
    return {
      cert,
      key,
      rsa,
      ...(ca === undefined ? {} : { ca }),
      clientCertificateRequired,
      onRenewed: (listener) => {
        this.#listeners.add(listener);
        // Renewed before its server was there.
        if (this.#current !== current) listener(this.tls);
      },
    };
  }

  /** Its last moment, ms since 1970. */
  get endMs(): number {
    return this.#current.leaf.validToDate.getTime();
  }

  /** Alerts are raised there from now on. */
  notify(monitor: Pick<ErrorMonitor, "raise" | "clear">): void {
    this.#monitor = monitor;
    this.#notifyAlerts();
  }

  /** Takes up files that have changed. */
  look(): void {
    const stamps = stampsOf(this.#options);
    if (stamps !== this.#stamps || this.#unfit !== undefined) {
      const isNews = stamps !== this.#stamps;
      this.#stamps = stamps;
      this.#renew(isNews);
    }
    this.#notifyAlerts();
  }

  close(): void {
    this.#stop();
  }

  #arm(): Dispose {
    const { clock } = this.#options;
    const look = (): void => {
      this.look();
      this.#stop = this.#arm();
    };
    return clock.alarm(LOOK_MS, look, { background: true });
  }

  #renew(isNews: boolean): void {
    const { clock, logger, server } = this.#options;
    try {
      this.#current = this.#read();
      this.#unfit = undefined;
      for (const listener of this.#listeners) listener(this.tls);
    } catch (error) {
      if (!(error instanceof PemError)) throw error;
      this.#unfit = { sinceMs: this.#unfit?.sinceMs ?? clock.monotonicMs(), error };
      if (isNews)
        logger.warn(`the renewed certificate could not be loaded yet: ${error.message}`, { server });
    }
  }

  #read(): Identification & Pick<ServerTls, "rsa"> {
    const { files, rsaFile, host, clock, logger, server } = this.#options;
    const found = readIdentification(files, {
      nowMs: clock.wallMs(),
      ...(host === undefined ? {} : { host }),
    });
    const until = dateOf(found.leaf.validToDate.getTime());
    logger.info("certificate loaded", { server, name: nameOf(found.leaf), until });
    for (const { message, advice } of found.warnings) logger.warn(`${message}. ${advice}`, { server });
    if (rsaFile === undefined) return found;
    return { ...found, rsa: readIdentification({ cert: rsaFile, key: rsaFile }, { nowMs: clock.wallMs() }) };
  }

  #notifyAlerts(): void {
    const monitor = this.#monitor;
    if (monitor === undefined) return;
    const { server } = this.#options;
    const conditions = { [`certificate ${server}`]: this.#validity(), [`renewal ${server}`]: this.#stuck() };
    for (const [id, condition] of Object.entries(conditions)) {
      if (this.#alerts.get(id) === condition?.message) continue;
      monitor.clear(id);
      this.#alerts.delete(id);
      if (condition === undefined) continue;
      monitor.raise(id, condition);
      this.#alerts.set(id, condition.message);
    }
  }

  #validity(): Condition | undefined {
    const nowMs = this.#options.clock.wallMs();
    const found = validityOf(this.#current.leaf, nowMs);
    // Clients judge a certificate by their own clocks, so they connect although this one is not set.
    if (found?.code === "CERTIFICATE_INVALID" && nowMs < BELIEVED_FROM_MS.certificate) return undefined;
    return (
      found && { code: found.code, message: `${this.#options.server}: ${found.message}. ${found.advice}` }
    );
  }

  #stuck(): Condition | undefined {
    const unfit = this.#unfit;
    if (unfit === undefined || this.#options.clock.monotonicMs() - unfit.sinceMs < RENEWAL_MS)
      return undefined;
    const { code, message, advice } = unfit.error;
    return {
      code,
      message:
        `${this.#options.server}: the renewed certificate could not be loaded, so the previous one stays ` +
        `in use. ${message}. ${advice}`,
    };
  }
}

interface Condition {
  readonly code: ErrorCode;
  readonly message: string;
}

/** Changes whenever a file does, also behind a link as certbot's are. */
function stampsOf({ files, rsaFile }: ServerCertificateOptions): string {
  return [files.cert, files.key, files.ca, files.passphraseFile, rsaFile]
    .map((path) => {
      if (path === undefined) return "";
      try {
        const { ino, size, mtimeMs } = statSync(path);
        return `${ino} ${size} ${mtimeMs}`;
      } catch (error) {
        return (error as NodeJS.ErrnoException).code;
      }
    })
    .join(", ");
}
