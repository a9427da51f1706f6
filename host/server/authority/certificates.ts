/**
 * The certificates of the configuration's servers: opened by the gateway's start, looked through by `tardi
 * doctor`.
 */

import { existsSync } from "node:fs";
import { TardigradeError } from "../../../protocols/error.ts";
import { LOOK_MS, ServerCertificate } from "../../api/server-certificate.ts";
import type { Config } from "../../config/load.ts";
import { AUTO_TLS } from "../../config/sections/authority.ts";
import type { ErrorMonitor } from "../../gateway/data/errors/error-monitor.ts";
import { every } from "../../io/every.ts";
import type { Clock, Logger } from "../../io/seams.ts";
import { dateOf, nameOf, readIdentification, validityOf } from "../../io/tls/certificate.ts";
import { PemError } from "../../io/tls/pem.ts";
import type { ServerTls } from "../../io/tls/server-options.ts";
import { BELIEVED_FROM_MS } from "../../model/wall-clock.ts";
import { serverKeyPath } from "../authority/files.ts";
import { canRenew, findSplit, renewIfDue, rsaFileOf } from "./authority.ts";

type TlsConfig = Exclude<Config["http"]["tls"], false | undefined>;

interface Server {
  readonly name: "mqtt" | "http";
  readonly tls: TlsConfig;
  readonly host?: string;
}

export interface Certificates {
  readonly mqtt?: ServerTls;
  readonly http?: ServerTls;
  /** Alerts are raised there from now on. */
  notify(monitor: ErrorMonitor): void;
  /** When each server's certificate ends, ms since 1970. */
  ends(): Readonly<Record<string, number>>;
  /** Takes up renewed files at once. */
  look(): void;
  close(): void;
}

/** Throws FILE_UNREADABLE, CERTIFICATE_INVALID. */
export function openCertificates(
  config: Config,
  parts: { readonly clock: Clock; readonly logger: Logger },
): Certificates {
  const opened = serversOf(config).map(({ name, tls, ...more }) => {
    try {
      const clientCertificateRequired = tls.clientCertificates === "required";
      const rsaFile = name === "mqtt" ? rsaFileOf(config) : undefined;
      const options = {
        server: name,
        ...(rsaFile && { rsaFile }),
        files: tls,
        clientCertificateRequired,
        ...more,
        ...parts,
      };
      return { name, certificate: new ServerCertificate(options) };
    } catch (error) {
      if (!(error instanceof PemError)) throw error;
      throw new TardigradeError(error.code, `${name}.tls: ${error.message}. ${error.advice}`);
    }
  });
  const all = opened.map(({ certificate }) => certificate);
  let alerts: ErrorMonitor | undefined;
  const look = (): void => {
    try {
      if (config.authority !== undefined) renewIfDue(config, parts.clock.wallMs());
      alerts?.clear("authority");
      const split = config.authority && findSplit(config.data);
      if (split === undefined) alerts?.clear("authorities");
      else alerts?.raise("authorities", { code: "CERTIFICATE_INVALID", ...split });
    } catch (error) {
      alerts?.raise("authority", {
        code: "CERTIFICATE_INVALID",
        message: `The gateway cannot renew its certificate: ${(error as Error).message}`,
      });
    }
    for (const certificate of all) certificate.look();
  };
  const stopRenewals = config.authority && every(LOOK_MS, parts.clock, look);
  return {
    ...Object.fromEntries(opened.map(({ name, certificate }) => [name, certificate.tls])),
    notify: (monitor) => {
      alerts = monitor;
      for (const certificate of all) certificate.notify(monitor);
    },
    ends: () => Object.fromEntries(opened.map(({ name, certificate }) => [name, certificate.endMs])),
    look,
    close: () => {
      stopRenewals?.();
      for (const certificate of all) certificate.close();
    },
  };
}

export interface CertificateFinding {
  readonly server: "mqtt" | "http";
  readonly state: "ok" | "warning" | "failed";
  readonly detail: string;
  readonly advice: string;
}

/** One at least for each server with TLS. */
export function checkCertificates(config: Config, nowMs: number): readonly CertificateFinding[] {
  return serversOf(config).flatMap(({ name: server, tls, ...more }): CertificateFinding[] => {
    if (tls.cert === serverKeyPath(config.data) && !existsSync(tls.cert))
      return [{ server, state: "ok", detail: "the gateway issues it when it starts", advice: "" }];
    try {
      const { leaf, warnings } = readIdentification(tls, { nowMs, ...more });
      const validity = validityOf(leaf, nowMs);
      if (validity?.code === "CERTIFICATE_INVALID" && nowMs < BELIEVED_FROM_MS.certificate) {
        const detail = `its dates cannot be checked, because this machine's clock says ${dateOf(nowMs)}`;
        return [{ server, state: "warning", detail, advice: "Set the clock." }];
      }
      if (validity !== undefined && tls.cert === serverKeyPath(config.data) && canRenew(config.data))
        return [{ server, state: "ok", detail: "the gateway renews it when it starts", advice: "" }];
      const until = dateOf(leaf.validToDate.getTime());
      const state = validity?.code === "CERTIFICATE_EXPIRING" ? "warning" : "failed";
      return [
        validity === undefined
          ? { server, state: "ok", detail: `${nameOf(leaf)}, until ${until}`, advice: "" }
          : { server, state, detail: validity.message, advice: validity.advice },
        ...warnings.map(({ message, advice }) => ({
          server,
          state: "warning" as const,
          detail: message,
          advice,
        })),
      ];
    } catch (error) {
      if (!(error instanceof PemError)) throw error;
      return [{ server, state: "failed", detail: error.message, advice: error.advice }];
    }
  });
}

function serversOf(config: Config): readonly Server[] {
  const { mqtt, http, authority, data } = config;
  const filesOf = (files: TlsConfig): TlsConfig =>
    authority !== undefined && files.cert === AUTO_TLS.cert
      ? { ...files, cert: serverKeyPath(data), key: serverKeyPath(data) }
      : files;
  // Devices may know the broker by another name than people know the page.
  const { publicUrl } = http;
  const host = publicUrl === undefined ? undefined : new URL(publicUrl).hostname.replace(/^\[|\]$/g, "");
  // The configuration's check has made sure that the embedded broker has both files.
  const tls = mqtt.mode === "embedded" && mqtt.tls && { cert: "", key: "", ...mqtt.tls };
  return [
    ...(tls ? [{ name: "mqtt" as const, tls: filesOf(tls) }] : []),
    ...(!http.tls
      ? []
      : [{ name: "http" as const, tls: filesOf(http.tls), ...(host === undefined ? {} : { host }) }]),
  ];
}
