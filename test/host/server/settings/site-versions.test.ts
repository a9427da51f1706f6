/** How nodes of a site take up its settings, one after the other, and go back together. */
import { describe, expect, test } from "vitest";
import type { Overrides } from "../../../../host/config/overrides.ts";
import {
  confirmed,
  effective,
  inForce,
  latest,
  NO_VERSIONS,
  onTrial,
  takenBack,
  type Versions,
  waiting,
  withVersion,
} from "../../../../host/config/versions.ts";
import {
  NO_SITE_VERSIONS,
  nextStep,
  requireShared,
  type SiteVersions,
  siteInForce,
} from "../../../../host/server/site/settings/versions.ts";

const MADE = { who: "anna", via: "cli", timeMs: 0, changes: [] } as const;

/** Nodes whose gateways confirm what waits, unless they do not run well with it. */
class Site {
  versions: SiteVersions = NO_SITE_VERSIONS;
  readonly boxes: Map<string, Versions>;
  isWell: (node: string, overrides: Overrides) => boolean = () => true;
  readonly silent = new Set<string>();
  /** Most nodes that tried something at once. */
  tryingMax = 0;
  nowMs = 0;

  constructor(...names: string[]) {
    this.boxes = new Map(names.map((name) => [name, NO_VERSIONS]));
  }

  set(overrides: Overrides): void {
    const { versions } = this.versions;
    const number = (versions.at(-1)?.number ?? 0) + 1;
    this.versions = { format: 1, versions: [...versions, { ...MADE, number, overrides, boxes: {} }] };
  }

  /** Until nobody has anything left to do. */
  settle(): void {
    for (let rounds = 0; rounds < 100; rounds += 1) {
      const before = JSON.stringify([this.versions, ...this.boxes.values()]);
      for (const node of this.boxes.keys()) if (!this.silent.has(node)) this.#turn(node);
      if (JSON.stringify([this.versions, ...this.boxes.values()]) === before) return;
    }
    throw new Error("It goes round and round.");
  }

  #turn(node: string): void {
    let local = this.boxes.get(node) as Versions;
    const step = nextStep(this.versions, local, { node, nowMs: this.nowMs });
    if (step.what === "tell") this.versions = step.site;
    if (step.what === "take")
      local = withVersion(local, { ...MADE, overrides: latest(local).overrides, site: step.layer });
    const next = waiting(local);
    if (next !== undefined && step.what === "wait") {
      local = onTrial(local, next.number);
      local = this.isWell(node, effective(next))
        ? confirmed(local, next.number)
        : takenBack(local, next.number, { message: "no broker" });
    }
    this.boxes.set(node, local);
    const trying = Object.values(this.versions.versions.at(-1)?.boxes ?? {}).filter(
      ({ state }) => state === "trial",
    );
    this.tryingMax = Math.max(this.tryingMax, trying.length);
  }

  get settings(): Readonly<Record<string, Overrides>> {
    return Object.fromEntries([...this.boxes].map(([node, all]) => [node, effective(inForce(all))]));
  }
}

const A = { "log.level": "debug" };
const B = { "log.level": "warn" };

test("each node takes it up in its turn, and keeps what is its own", () => {
  const site = new Site("attic", "barn", "cellar");
  const own = { "mqtt.port": 1884, "log.level": "error" };
  site.boxes.set("barn", confirmed(withVersion(NO_VERSIONS, { ...MADE, overrides: own }), 1));
  site.set(A);
  site.settle();
  expect(site.settings).toEqual({ attic: A, barn: own, cellar: A });
  expect(site.tryingMax).toBe(1);
});

test("one that does not run well with it refuses it for all, and who had it goes back", () => {
  const site = new Site("attic", "barn", "cellar");
  site.set(A);
  site.settle();
  site.isWell = (node, overrides) => node !== "cellar" || overrides["log.level"] !== "warn";
  site.set(B);
  site.settle();
  expect(site.settings).toEqual({ attic: A, barn: A, cellar: A });
  expect(site.versions.versions.at(-1)?.refused).toEqual({ box: "cellar", message: "no broker" });
  expect(siteInForce(site.versions)?.number).toBe(1);
  // The first version of all is taken back to the nodes' files alone.
  const fresh = new Site("attic", "barn");
  fresh.isWell = (node, { "log.level": level }) => node !== "barn" || level === undefined;
  fresh.set(A);
  fresh.settle();
  expect(fresh.settings).toEqual({ attic: {}, barn: {} });
});

test("a node that was away, or is new, takes up what is in force; one that dies on trial delays the others only", () => {
  const site = new Site("attic", "barn", "cellar");
  site.silent.add("attic");
  site.set(A);
  site.set(B);
  site.settle();
  expect(site.settings).toEqual({ attic: {}, barn: B, cellar: B });
  site.silent.clear();
  site.boxes.set("dairy", NO_VERSIONS);
  site.settle();
  expect(site.settings).toEqual({ attic: B, barn: B, cellar: B, dairy: B });
  site.set(A);
  const marked = nextStep(site.versions, site.boxes.get("attic") as Versions, { node: "attic", nowMs: 0 });
  if (marked.what === "tell") site.versions = marked.site;
  site.silent.add("attic");
  site.settle();
  expect(site.settings.barn).toEqual(B);
  site.nowMs = 121_000;
  site.settle();
  expect(site.settings).toMatchObject({ attic: B, barn: A, cellar: A, dairy: A });
});

describe("what belongs to one node is refused for the site", () => {
  test.each([
    ["mqtt.port", 1884, "mqtt.port is specific to one node"],
    ["serial[0].baud", 9600, "serial[0].baud is specific to one node"],
    ["http", null, "http contains http.host, which is specific to one node"],
    ["mqtt", { url: "mqtt://a", port: 1 }, "mqtt contains mqtt.port, which is specific to one node"],
    ["site", "farm", "site is specific to one node"],
  ])("%s", (key, value, words) => expect(() => requireShared(key, value)).toThrow(words));

  test.each([
    ["mqtt.url", "mqtt://a"],
    ["mqtt", { url: "mqtt://a" }],
    ["forward", null],
    ["alerts.thresholds", []],
    ["homeAssistant", {}],
  ])("and %s is not", (key, value) => expect(() => requireShared(key, value)).not.toThrow());
});
