/** A plan leaves out the devices on which an update would lose a value, or could bend a temperature. */
import { expect, test } from "vitest";
import type { DeviceRow } from "../../../../../host/gateway/data/state/device-row.ts";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { unitsOf } from "../../../../../host/gateway/services/rollouts/site-units.ts";
import type { DeviceSummary } from "../../../../../host/model/service/devices.ts";
import type { SavedDeclaration } from "../../../../../protocols/release-needs.ts";
import { standIn } from "../../../../support/stand-in.ts";
import { linesOf, releaseOf, set, UNIT } from "../../../../support/updates/plans.ts";

test("a column that is dropped leaves the device out, unless the list is empty or the request is forced", () => {
  const list = (...names: string[]): SavedDeclaration => ({
    name: "doses",
    kind: "setting",
    type: "list",
    fields: names.map((name) => ({ name, type: "number" })),
  });
  const terms = {
    kept: [releaseOf(1, { saved: [list("at", "grams")] })],
    release: releaseOf(5, { saved: [list("at")] }),
  };
  const having = (reported: { at: number; grams: number }[]) => ({ tables: { doses: { reported } } });
  expect(linesOf(having([{ at: 1, grams: 2 }]), terms)).toMatch(/^left-out: `grams` in `doses` has a value/);
  expect(linesOf(having([{ at: 1, grams: 2 }]), { ...terms, force: true })).toMatch(
    /^change: .* no longer used/,
  );
  expect(linesOf(having([]), terms)).toMatch(/^change: .* no longer used/);
});

test("a state that the app may never have saved leaves no device out", () => {
  const unit = { ...set(250), checksSavedValues: true };
  const state = { name: "start", kind: "state", isReadOnly: false } as const;
  expect(linesOf({ ...unit, states: [state] }, {})).toMatch(/^left-out: `start` has a value/);
  expect(linesOf({ ...unit, states: [{ ...state, isPlainState: true }] }, {})).toMatch(/^change/);
});

test("a variable of the gateway is no value that an update could lose", () => {
  const states = [{ name: "start", kind: "state", isReadOnly: false }] as const;
  const device = standIn<DeviceSummary>({
    ...UNIT,
    reported: { start: 250 },
    states,
    checksSavedValues: true,
  });
  const linesWith = (reported: object): string => {
    const row = standIn<DeviceRow>({ reported: { entries: { start: 250 }, ...reported } });
    const [unit = {}] = unitsOf(standIn<GatewayHost>({ row: () => row }), [device], releaseOf(5, {}));
    return linesOf(unit, {});
  };
  expect(linesWith({})).toMatch(/^left-out: `start` has a value/);
  expect(linesWith({ variables: states })).toBe("");
});

const F = "[degF]";
test.each<[number, [unit: string, initial: number], Partial<SavedDeclaration>, RegExp]>([
  [2, ["Cel", 1], { unit: "K", initial: 1 }, /^change: .* 2 °C becomes 2 K$/],
  [2, ["K", 1], { unit: F, initial: 2 }, /^change: .* 2 K becomes 3.6 °F$/],
  [2, ["Cel", 20], { unit: "K", initial: 293 }, /^change: .* 2 °C becomes 275.15 K$/],
  [2, ["Cel", 20], { unit: "K", initial: 0 }, /^left-out: .* for a difference.* default above 100 K/],
  [
    2,
    ["Cel", 1],
    { unit: F, initial: 2 },
    /^left-out: .* 35.6 °F as a temperature, but 3.6 °F as a difference$/,
  ],
  [2, ["Cel", 1], { unit: F, initial: 2, min: 0, max: 9, migrates: true }, /^left-out: .* for a temperature/],
  [2, ["Cel", 20], { unit: F, initial: 70 }, /^change: .* 2 °C becomes 35.6 °F$/],
  [-15, ["Cel", -18], { unit: F, initial: 0 }, /^change: .* -15 °C becomes 5 °F$/],
])("a temperature of %s in %j that becomes %j", (value, [unit, initial], next, wanted) => {
  const band = { name: "start", kind: "setting", type: "number", unit, initial } as const;
  const terms = {
    kept: [releaseOf(1, { saved: [band] })],
    release: releaseOf(5, { saved: [{ ...band, ...next }] }),
  };
  expect(linesOf(set(value), terms)).toMatch(wanted);
  expect(linesOf(set(value), { ...terms, force: true })).not.toContain("left-out");
});
