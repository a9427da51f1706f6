/** How a change of a board's Wi-Fi ends, and how long it waits, with a board whose answers the test sets. */
import { createHmac } from "node:crypto";
import { expect, test } from "vitest";
import { changeWifi } from "../../../host/client/wifi-client.ts";
import { encodeChange, keyOfPassword } from "../../../host/client/wifi-seal.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { WIFI_STATES, type WifiState } from "../../../protocols/wifi-change.ts";
import { HastyClock } from "../../support/hasty-clock.ts";

interface Said {
  readonly state?: WifiState;
  /** Whether the board knows this change. */
  readonly isKnown?: boolean;
  readonly ticket?: number;
  readonly fingerprint?: number;
  readonly reason?: string;
  readonly password?: string;
}

type Step = Said | "offline" | "silent" | Error;

/** Builds an answer as protocols/wifi-change.ts lays it out. Every random byte of the client is 7. */
function frameOf({
  state = "ready",
  isKnown,
  ticket = 1,
  fingerprint = 1,
  reason = "",
  password = "old",
}: Said): Buffer {
  const parts = [
    Buffer.of(0xff, WIFI_STATES.indexOf(state)),
    Buffer.alloc(16, 7),
    Buffer.alloc(16, ticket),
    Buffer.alloc(32, fingerprint),
    Buffer.alloc(16, isKnown ? 7 : 0),
    Buffer.from(reason.padEnd(24, "\0")),
  ];
  const covered = Buffer.concat(parts);
  return Buffer.concat([
    covered,
    createHmac("sha256", keyOfPassword(password)).update("A").update(covered).digest(),
  ]);
}

/** The steps answer all frames but the pieces, and the last step repeats. A silence takes four seconds. */
async function change(steps: readonly Step[], waitSeconds = 0) {
  const [clock, left, sent] = [new HastyClock(), [...steps], [] as string[]];
  const gatewayOf = (mark: string) => ({
    request: async (verb: string, { action }: { action: string }) => {
      expect(verb).toBe(action === "ask" || action === "piece" ? "wifi/step" : "wifi/change");
      sent.push(action + mark);
      if (action === "piece") return {};
      const step = left.length > 1 ? left.shift() : left[0];
      if (step instanceof Error) throw step;
      if (typeof step === "object") return { wasSent: true, answer: frameOf(step).toString("base64") };
      clock.nowMs += 4000;
      return { wasSent: step === "silent" };
    },
  });
  const random = { bytes: (count: number) => Buffer.alloc(count, 7) };
  const given = {
    device: "a",
    key: keyOfPassword("old"),
    settings: { secret: "new" },
    trialSeconds: 20,
    waitSeconds,
    clock,
    random,
  };
  const outcome = await changeWifi(
    Object({
      ...given,
      gateway: gatewayOf(""),
      newGateway: gatewayOf("@new"),
      onStep: (step: string) => sent.push(`(${step})`),
    }),
  ).then(
    (ended) => (ended.isKept ? "kept" : ended.reason),
    (error) => error.message,
  );
  return { outcome, sent: sent.join(" "), seconds: clock.nowMs / 1000 };
}

const TRYING: Said = { state: "trying", isKnown: true, fingerprint: 2, password: "new" };
const OFFER = "ask (trying) piece try";
const AWAY = new TardigradeError("GATEWAY_UNREACHABLE", "Away.");

test.each<[string, Step[], string, number]>([
  [
    "kept",
    [{}, { state: "switching", isKnown: true }, TRYING, { isKnown: true }],
    `${OFFER} ask@new keep@new`,
    1,
  ],
  ["kept", [{}, AWAY, "offline", TRYING, { ticket: 2, fingerprint: 2 }], `${OFFER} ask@new ask keep`, 5],
  ["wrong password", [{}, { isKnown: true, reason: "wrong password" }], OFFER, 0],
  ["interrupted", [{}, TRYING, { ticket: 2 }], `${OFFER} keep`, 0],
  ["interrupted", [{}], `ask (trying)${" piece try".repeat(5)}`, 0],
  ["Refused.", [{}, new TardigradeError("FORBIDDEN", "Refused.")], OFFER, 0],
  ["was offline for 0 s", ["offline"], "ask (waiting) ask", 8],
  ["did not answer although it seemed to be online", ["silent", "offline"], "ask (waiting) ask", 8],
  ["has another password", [{ password: "other" }], "ask", 0],
  ["is still trying the settings of another command", [{ state: "trying" }], "ask", 0],
  ["is connected without TLS", [{ state: "without TLS" }], "ask", 0],
])("case %#: %s", async (outcome, steps, sent, seconds) => {
  expect(await change(steps)).toEqual({ outcome: expect.stringContaining(outcome), sent, seconds });
});

test.each<[string, Step[], number]>([
  ["was offline for 12 s", ["offline"], 12],
  ["has not been heard since", [{}, "offline"], 212],
  ["fell silent before it said that it had saved them", [{}, TRYING, "offline"], 212],
])(
  "a board that %s gets its wait, and after an offer the trial and three minutes more",
  async (outcome, steps, seconds) => {
    expect(await change(steps, 12)).toMatchObject({ outcome: expect.stringContaining(outcome), seconds });
  },
);

test("settings are padded to 256 bytes, so their length hides that of a password", () => {
  expect([0, 243, 244].map((length) => encodeChange({ password: "x".repeat(length) }).length)).toEqual([
    256, 256, 512,
  ]);
});
