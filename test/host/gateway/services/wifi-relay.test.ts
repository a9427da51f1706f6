/** The relay of frames that change a board's Wi-Fi settings. */
import { expect, test, vi } from "vitest";
import type { GatewayHost } from "../../../../host/gateway/feature-api/feature.ts";
import { openWifiRelay } from "../../../../host/gateway/services/wifi/relay.ts";
import { codeOf, FakeClock, fake, opened, range } from "../../../support/small-fakes.ts";

const NONCE = range(16, 1);
const base64 = btoa(String.fromCharCode(...NONCE));

function open() {
  const clock = new FakeClock();
  const publish = vi.fn();
  const relay = opened(
    openWifiRelay(
      fake<GatewayHost>({
        clock,
        site: "lab",
        broker: { publish },
        queries: { device: (id) => (id === "nobody" ? undefined : {}), devices: () => [] },
        isProxied: (id) => id === "plug",
        isCabled: (id) => id === "uno",
        isGone: (id) => id === "asleep",
        isAsleep: () => false,
        session: (id) => (id === "new" ? undefined : {}),
      }),
    ),
  );
  const ask = (device: string, text = base64) =>
    relay.service.exchange({ device, action: "try", base64: text });
  return { clock, publish, relay, ask };
}

test("a frame goes to its board, and only that board's answer with the same nonce ends the wait", async () => {
  const { relay, ask, publish, clock } = open();
  const answered = ask("pot");
  expect(publish.mock.calls).toEqual([["tardi/lab/pot/down", Uint8Array.of(0xff, 2, ...NONCE)]]);
  relay.wifiAnswered?.("pan", Uint8Array.of(0xff, 1, ...NONCE));
  relay.wifiAnswered?.("pot", Uint8Array.of(0xff, 2, ...range(16)));
  relay.wifiAnswered?.("pot", Uint8Array.of(0xff, 3, ...NONCE, 9));
  expect(await answered).toEqual({ wasSent: true, answer: btoa(String.fromCharCode(0xff, 3, ...NONCE, 9)) });
  relay.greeted?.("pot");
  expect([clock.waiting, publish.mock.calls.length]).toEqual([[], 1]);
});

test("a board that is away gets the frame with its hello, if that comes in time", async () => {
  const { relay, ask, clock } = open();
  const asked = [ask("asleep"), ask("new")];
  relay.greeted?.("asleep");
  await clock.advance(4000);
  asked.push(ask("new"));
  await relay.close?.();
  expect(await Promise.all(asked)).toEqual([{ wasSent: true }, { wasSent: false }, { wasSent: false }]);
});

test.each([
  ["nobody", base64, "DEVICE_UNKNOWN"],
  ["plug", base64, "NOT_SUPPORTED"],
  ["uno", base64, "NOT_SUPPORTED"],
  ["pot", btoa("fifteen letters"), "REQUEST_INVALID"],
  ["pot", "%", "REQUEST_INVALID"],
])("%s with the frame %s is refused with %s", (device, text, code) => {
  expect(codeOf(() => open().ask(device, text))).toBe(code);
});
