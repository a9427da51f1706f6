/** Works out a Tasmota device's topics from its announcement. */
import { withoutEnding } from "../../../../../protocols/trim.ts";
import type { Json } from "../payload.ts";

export const DISCOVERY = /^tasmota\/discovery\/([^/]+)\/config$/;
/** Tasmota's own limit for a whole topic is 151 characters. */
const CHARS_MAX = 256;

/** The device's setting Topic, and the topics below which it reports, answers and takes commands. */
interface Bases {
  readonly topic: string;
  readonly tele: string;
  readonly stat: string;
  readonly commands: string;
  readonly hasUsualPrefixes: boolean;
}

/** Returns undefined if the announcement gives no usable topics. */
export function announcedBases(mac: string, config: Readonly<Record<string, Json>>): Bases | undefined {
  const { t: topic, ft: layout, tp: prefixes, hn: host } = config;
  if (!isShort(topic) || !isShort(layout) || !isShort(mac)) return undefined;
  const given: readonly Json[] = Array.isArray(prefixes) ? prefixes : [];
  if (!given.every(isShort)) return undefined;
  const [cmnd = "cmnd", stat = "stat", tele = "tele"] = given;
  const baseOf = (prefix: string, full = layout): string => {
    const parts = new Map(Object.entries({ prefix, topic, hostname: isShort(host) ? host : "", id: mac }));
    const filled = full.replace(/%(\w+)%/g, (all, name: string) => parts.get(name) ?? all);
    return withoutEnding(filled.replaceAll("//", "/"), "/");
  };
  // Commands always have a prefix, or the device would hear its own answers.
  const commands = baseOf(cmnd, layout.includes("%prefix%") ? layout : `${layout}/%prefix%`);
  const bases = { tele: baseOf(tele), stat: baseOf(stat), commands };
  if (Object.values(bases).some((base) => /[#+\0]|^(?:\$|tardi(?:\/|$))/.test(base) || !isShort(base)))
    return undefined;
  return { ...bases, topic, hasUsualPrefixes: cmnd === "cmnd" && stat === "stat" && tele === "tele" };
}

function isShort(value: Json | undefined): value is string {
  return typeof value === "string" && value.length <= CHARS_MAX;
}
