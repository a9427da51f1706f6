/**
 * docs/reference/device-families.md: what the gateway makes of each payload that
 * test/support/gateway/plain-payloads.ts holds and the tests check.
 */
import { type Case, PAYLOADS } from "../../test/support/gateway/plain-payloads.ts";
import { code, page, table } from "./markdown.ts";

const INTRO =
  "These tables show how the gateway translates each message of a [third-party device](../guides/third-party-devices.md) whose family is listed in `plain.families`. Every row is also a test. Sensors and components that are not shown follow the same rules: a number becomes a reading, and a word becomes a state.";

export function familyPage(): string {
  const sections = Object.values(PAYLOADS).map(({ name, manual, cases }) => {
    const rows = table(cases, [
      { title: "what", of: ({ of }) => of },
      {
        title: "topic and payload",
        of: ({ topic, payload }) => `${code(topic)}<br>${code(textOf(payload))}`,
      },
      { title: "readings", of: readingsOf },
      { title: "states", of: statesOf },
      { title: "to change one", of: changesOf },
    ]);
    return `## ${name}\n\nThe payloads are from [the vendor's manual](${manual}).\n\n${rows}`;
  });
  return page("test/support/gateway/plain-payloads.ts", "Payloads of third-party devices", [
    INTRO,
    ...sections,
  ]);
}

function textOf(payload: unknown): string {
  return typeof payload === "string" ? payload : JSON.stringify(payload);
}

function readingsOf({ metrics = {} }: Case): string {
  const readings = Object.entries(metrics);
  return readings.map(([name, [value, unit]]) => `${code(name)} ${value} ${unit}`.trim()).join("<br>");
}

function statesOf({ presence, states = {} }: Case): string {
  const told = Object.entries(states).map(([name, value]) => `${code(name)} ${value}`);
  return [...(presence === undefined ? [] : [presence]), ...told].join("<br>");
}

function changesOf({ set = [] }: Case): string {
  return set
    .map(([name, value, to, sent]) => `${code(`${name}=${value}`)}: ${code(to)} ${code(sent)}`)
    .join("<br>");
}
