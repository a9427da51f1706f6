/** What a proxy is told, defaults filled in; host/config/sections/proxy.ts has meanings and bounds. */

import type { Role } from "../../access/access-file.ts";
import type { PolicySeams } from "../../core/policy/policy.ts";
import type { Logger, Meter } from "../../io/seams.ts";
import type { Identity } from "../../io/tls/identity.ts";

export interface ServiceSettings {
  readonly name: string;
  readonly urls: readonly string[];
  readonly announce: boolean;
  readonly timeoutMs: number;
  readonly idleMs: number;
  readonly attempts: number;
  readonly concurrency?: number;
  readonly streams?: number;
  readonly queue: number;
  readonly queueMs: number;
  readonly failures: number;
  readonly openMs: number;
  readonly healthPath: string;
  readonly perSecond?: number;
  readonly answerKbMax?: number;
}

export interface HeaderMatch {
  readonly name: string;
  readonly value: string;
}

export interface CanarySettings {
  readonly service: string;
  readonly percent: number;
  readonly users: readonly string[];
  readonly header?: HeaderMatch;
  readonly errorPercent: number;
  readonly slowerTimes: number;
  readonly promoteAfterMinutes?: number;
}

export interface RouteSettings {
  readonly service: string;
  readonly path: string;
  readonly host?: string;
  readonly header?: HeaderMatch;
  readonly stripPath: boolean;
  readonly keepHost?: boolean;
  readonly allowEncodedSlash?: boolean;
  readonly bufferKb?: number;
  readonly role?: Role | "none";
  readonly perSecond?: number;
  readonly split: readonly { readonly service: string; readonly percent: number }[];
  readonly mirror?: string;
  readonly canary?: CanarySettings;
}

export interface Traffic {
  readonly services: readonly ServiceSettings[];
  readonly routes: readonly RouteSettings[];
}

/** This node among those of its site. */
export interface ProxyNode {
  readonly identity: Identity;
  readonly isMember: (fingerprint: string) => boolean;
  /** A proxy that has just started may call this long before the store has announced it here. */
  readonly joinMs?: number;
}

export interface ProxyParts extends PolicySeams {
  readonly meter: Meter;
  readonly logger: Logger;
  readonly node?: ProxyNode;
}
