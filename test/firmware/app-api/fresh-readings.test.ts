// @module-tag slow
/** A driver gives what is true now, or says that it cannot. */
import { expect, test } from "vitest";
import { Dht11, Dht22, PulseMeter } from "../../../host/exports/testing.ts";
import { apiAppWriter } from "../../support/typescript/app-api.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

const app = await quickFirmware(
  apiAppWriter()(`const flow = new PulseMeter(15), [old, fine] = [new Dht11(2), new Dht22(3)];
export function setup() {
  command("hertz", {}, () => (Number.isNaN(flow.hertz) ? -1 : Math.round(flow.hertz)));
  command("air", {}, async () => {
    const both = await Promise.all([old.measure(), fine.measure()]);
    console.log(both.map((one) => one?.celsius).join());
  });
}`),
);

test.for([
  { hertz: 50, pulseMs: 30, bounceMs: 0, shown: 50 },
  { hertz: 10, pulseMs: 30, bounceMs: 4, shown: 10 },
  { hertz: 150, pulseMs: 30, bounceMs: 0, shown: -1 },
  { hertz: 80, pulseMs: 4, bounceMs: 0, shown: -1 },
])("a pulse meter at $hertz Hz gives its rate, or one error", async ({ hertz, shown, ...contact }) => {
  const meter = new PulseMeter({ pin: 15, ...contact });
  const { clock, gateway } = await app.start({ parts: { meter } });
  meter.hertz = hertz;
  await clock.advance("2s");
  expect([await gateway.command("hertz"), gateway.errors()]).toEqual([
    shown,
    shown < 0 ? ["SENSOR_RANGE"] : [],
  ]);
  meter.hertz = 5;
  await clock.advance("2s");
  // A pulse that is shorter than the bounce time is too short at any rate.
  expect(await gateway.command("hertz")).toBe(contact.pulseMs < 5 ? -1 : 5);
});

test("pulses that the count lacks are a critical error for as long as they come, however slowly", async () => {
  const meter = new PulseMeter({ pin: 15, pulseMs: 2 });
  const { clock, gateway } = await app.start({ parts: { meter } });
  meter.hertz = 0.5;
  await clock.advance("61s");
  expect([await gateway.command("hertz"), gateway.errors()]).toEqual([-1, ["SENSOR_RANGE", "SENSOR_RANGE"]]);
  expect(gateway.records.find(({ type }) => type === "error")?.severity).toBe("critical");
});

test("a DHT gives the present temperature, and not that of the call before", async () => {
  const parts = { old: new Dht11({ pin: 2 }), fine: new Dht22({ pin: 3 }) };
  const { clock, gateway } = await app.start({ parts });
  for (const celsius of [10, 30]) {
    parts.old.celsius = parts.fine.celsius = celsius;
    await gateway.command("air");
    await clock.advance("1m");
  }
  expect(gateway.logs()).toEqual(["10,10", "30,30"]);
});
