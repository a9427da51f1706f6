/** What people type as arguments: an answer before anything is sent says what the board takes. */
import { expect, test } from "vitest";
import { parsePairs } from "../../../../../host/cli/site/site-commands.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { GatewayWorld } from "../../../../support/gateway/gateway-world.ts";

test("a command that a board would not take is refused with name, range and value", async () => {
  const world = new GatewayWorld();
  await world.open();
  let calls = 0;
  const run = () => {
    calls += 1;
    return { code: 0 };
  };
  const device = await world.device("pump", {
    commands: { water: run, free: run },
    arguments: [
      { command: 0, name: "seconds", low: 0.5, high: 600 },
      { command: 0, name: "litres", low: Number.NaN, high: 1 },
      { command: 7, name: "nobody", low: 0, high: 1 },
    ],
  });
  device.connect();
  await world.clock.advance(300);
  const ask = (name: string, typed: string) =>
    world.settle(
      world.gateway.command("pump", { name, args: parsePairs([typed], false) as Record<string, Value> }),
    );
  for (const [name, typed, message] of [
    [
      "water",
      "seconds=2,5",
      'seconds must be a number 0.5 to 600, not "2,5". Use a decimal point: seconds=2.5',
    ],
    ["water", "seconds=5s", 'seconds must be a number 0.5 to 600, not "5s". Leave out the unit: seconds=5'],
    ["water", "seconds=601", "seconds must be 0.5 to 600, not 601."],
    ["water", "second=5", 'water has no argument "second"; it takes seconds (0.5 to 600).'],
    ["free", "fan=on", 'fan must be a number, not "on". Write fan=true'],
    ["free", "fan=much", 'fan must be a number, not "much".'],
  ] as const)
    await expect(ask(name, typed)).rejects.toMatchObject({ code: "REQUEST_INVALID", message });
  expect(calls).toBe(0);
  await ask("water", "seconds=2.5");
  await ask("free", "anything=-1e9");
  expect(calls).toBe(2);
});

test("a shadow takes no text for what a board reports as a number", async () => {
  const world = new GatewayWorld();
  await world.open();
  const device = await world.device("pump");
  device.connect();
  await world.clock.advance(300);
  const set = (desired: Record<string, Value>) => world.settle(world.gateway.setDesired("pump", desired));
  device.raw({
    kind: "shadow",
    role: 1,
    version: 0,
    entries: [
      { key: "fanOnC", value: 27 },
      { key: "fan", value: true },
    ],
  });
  await world.clock.advance(300);
  await expect(set({ fanOnC: "27,5" })).rejects.toMatchObject({
    code: "SHADOW_INVALID",
    message: expect.stringMatching(
      /"fanOnC" must be a number, not "27,5"\. Use a decimal point: fanOnC=27\.5/,
    ),
  });
  await expect(set({ fan: "on" })).rejects.toThrow(/must be true or false, not "on"\. Write fan=true/);
  await set({ note: "what nobody reports yet" });
});
