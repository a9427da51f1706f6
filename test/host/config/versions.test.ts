/** The states of the settings' versions, and what a configuration needs from its machine. */
import { expect, test } from "vitest";
import { filesNamedIn, listenAddressesIn, withPaths } from "../../../host/config/references.ts";
import {
  confirmed,
  effective,
  former,
  inForce,
  inForceAt,
  interrupted,
  latest,
  NO_VERSIONS,
  onTrial,
  refused,
  shownVersion,
  type Version,
  type Versions,
  versionOf,
  waiting,
  withoutOrphans,
  withVersion,
} from "../../../host/config/versions.ts";
import { REDACTED } from "../../../host/observe/logger.ts";
import { standIn } from "../../support/stand-in.ts";

const MADE = { who: "anna", via: "cli", timeMs: 0, overrides: {}, changes: [] } as const;
const STATES = { c: "confirmed", w: "waiting", t: "trial", b: "taken back", r: "replaced" } as const;
/** Each letter is the state of a version. Version N was made at 10 N ms. */
const versions = (letters: string, first = 1): Versions => ({
  format: 1,
  versions: [...letters].map((letter, at) => ({
    ...MADE,
    number: first + at,
    timeMs: 10 * (first + at),
    state: STATES[letter as "c"],
  })),
});
const statesOf = (all: Versions) => all.versions.map(({ state }) => state);

test.each([
  ["", [0, 0, 0, undefined, undefined]],
  ["c", [1, 1, 0, undefined, undefined]],
  ["cbc", [3, 3, 1, undefined, undefined]],
  ["ccw", [2, 3, 2, 3, undefined]],
  ["cct", [2, 3, 2, undefined, undefined]],
  ["ccb", [2, 2, 2, undefined, 3]],
])("of the versions %j, these are in force, latest, former, waiting and refused: %j", (letters, numbers) => {
  expect([inForce, latest, former, waiting, refused].map((pick) => pick(versions(letters))?.number)).toEqual(
    numbers,
  );
});

test("a new version replaces one that waits, and the one in force is never dropped", () => {
  expect(statesOf(withVersion(versions("cw"), MADE))).toEqual(["confirmed", "replaced", "waiting"]);
  const numbers = (letters: string) =>
    withVersion(versions(letters), MADE)
      .versions.map(({ number }) => number)
      .filter((_, at) => at < 2 || at > 98);
  expect([numbers("c".padEnd(100, "b")), numbers("c".repeat(100))]).toEqual([
    [1, 3, 101],
    [2, 3, 101],
  ]);
  expect(former(confirmed(withVersion(versions("ccc"), { ...MADE, backTo: 2 }), 4)).number).toBe(1);
});

test("a version is taken back after three interrupted trials, or after a crash in one", () => {
  let all = versions("w");
  const tryOnce = () => {
    all = interrupted(onTrial(all, 1), 1);
    return statesOf(all).join();
  };
  expect([tryOnce(), tryOnce(), tryOnce()]).toEqual(["waiting", "waiting", "taken back"]);
  expect(statesOf(withoutOrphans(versions("ctw")))).toEqual(["confirmed", "taken back", "waiting"]);
});

test("a version is found by its number or by a time, as long as it is kept", () => {
  expect([9, 10, 29, 30].map((timeMs) => inForceAt(versions("cbc"), timeMs).number)).toEqual([0, 1, 1, 3]);
  expect([
    inForceAt(NO_VERSIONS, 5).number,
    inForceAt(versions("c", 2), 20).number,
    versionOf(NO_VERSIONS, 0).number,
  ]).toEqual([0, 2, 0]);
  expect(() => inForceAt(versions("c", 2), 19)).toThrow("all are newer than that");
  expect(() => versionOf(versions("ccc", 4), 1)).toThrow("Available versions: 4 to 6.");
  expect(() => versionOf(NO_VERSIONS, 1)).toThrow("Available versions: none");
});

test("a node's own settings stand over the site's, and neither shows a secret", () => {
  const site = { number: 1, overrides: { "mqtt.password": "p", "log.level": "warn" } };
  expect(effective({ overrides: { mqtt: {} }, site })).toEqual({ mqtt: {}, "log.level": "warn" });
  const changes = [
    { key: 'alerts.receivers "a.b"', before: { token: "t" } },
    { key: "mqtt.password", after: "p" },
  ];
  expect(shownVersion(standIn<Version>({ overrides: site.overrides, site, changes }))).toEqual({
    site: { number: 1, overrides: { "mqtt.password": REDACTED, "log.level": "warn" } },
    changes: [
      { key: 'alerts.receivers "a.b"', before: { token: REDACTED } },
      { key: "mqtt.password", after: REDACTED },
    ],
  });
});

test("a configuration's files and addresses are found, and its paths can be changed in place", () => {
  const settings = {
    http: { host: "h", tls: { cert: "auto", ca: "ca.pem" } },
    mqtt: { tls: { ca: "ca.pem" } },
    modbus: { tcp: [{ host: "m", devices: [{ map: "sdm120" }, { map: "own.yaml" }] }] },
  };
  expect([filesNamedIn(settings), listenAddressesIn(settings)]).toEqual([
    ["ca.pem", "own.yaml"],
    [{ key: "http.host", value: "h" }],
  ]);
  const moved = new Map([["k", "/k"]]);
  expect(withPaths("# ours\n  site: k\n  tls: { key: &a k, ca: *a, cert: c }\n", "d", moved)).toBe(
    '# ours\n  data: "d"\n  site: k\n  tls: { key: &a "/k", ca: "/k", cert: c }\n',
  );
  expect(["{site: a}", "data: old # x", "data: ./d", ""].map((text) => withPaths(text, "d", moved))).toEqual([
    '{data: "d", site: a}',
    'data: "d" # x',
    "data: ./d",
    'data: "d"\n',
  ]);
});
