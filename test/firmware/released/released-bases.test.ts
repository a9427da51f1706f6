// @module-tag slow
// @module-tag release
/**
 * A base in the field outlives many a gateway. The folder `released` holds what each release's toolchain
 * built: `system.wasm`, and the whole flash of a Pico (loader, base, and the app test/fixtures/apps/updated,
 * which trusts the tests' key), and that app as a signed release. Each must work with the current gateway.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { decodeMessage } from "../../../protocols/message.ts";
import type { Message } from "../../../protocols/messages.generated.ts";
import { CAPABILITIES, PROTOCOL_MINOR } from "../../../protocols/table.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { GatewayWorld, SITE } from "../../support/gateway/gateway-world.ts";
import { moduleOf } from "../../support/gateway/plugins.ts";
import { accountOf, DEVICE } from "../../support/gateway/serial-world.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { KEY, APP as UPDATED_APP, updateOf } from "../../support/updates/releases.ts";
import { UpdateWorld } from "../../support/updates/update-world.ts";

const released = (file: string) => readFileSync(join(import.meta.dirname, file));

/** Says each second that it ticks, and answers a command with 42. */
const APP = `(module
  (import "tardi" "every" (func $every (param i64) (result i32)))
  (import "tardi" "event" (func $event (param i32 i32 i32 i32 f64) (result i32)))
  (import "tardi" "command" (func $command (param i32 i32 i32) (result i32)))
  (import "tardi" "command_result" (func $command_result (param i32 f64)))
  (memory (export "memory") 1)
  (data (i32.const 16) "tick")
  (func (export "setup")
    (drop (call $command (i32.const 16) (i32.const 4) (i32.const 1024)))
    (drop (call $every (i64.const 1000000))))
  (func (export "on_timer") (param i32)
    (drop (call $event (i32.const 16) (i32.const 4) (i32.const 0) (i32.const 0) (f64.const 0))))
  (func (export "on_command") (param i32 i32) (result i32)
    (call $command_result (i32.const 2) (f64.const 42)) (i32.const 0))
  (func (export "on_shadow") (param i32 i32)))`;

test.each([
  { version: "0.1.0", minor: 3 },
  { version: "0.2.0", minor: 12 },
  { version: "0.3.0", minor: 16 },
  { version: "0.4.0", minor: 17 },
  { version: "0.5.0", minor: 18 },
  { version: "0.6.0", minor: 19 },
])(
  "a base of $version takes the welcome of today's gateway, and stamps by it",
  async ({ version, minor }) => {
    const world = new GatewayWorld();
    await world.open();
    const client = world.broker.connect({ clientId: "pot" });
    const said: Message[] = [];
    const heard: Message[] = [];
    const note = (to: Message[], bytes: Uint8Array) => {
      const decoded = decodeMessage(bytes);
      if (!decoded.ok) throw new Error(decoded.code);
      to.push(decoded.message);
    };
    const board = new VirtualBoard({
      id: "pot",
      system: await WebAssembly.compile(released(`base-${version}.wasm`)),
      image: {
        app: await WebAssembly.compile((await moduleOf(APP)) as Uint8Array<ArrayBuffer>),
        name: "pot",
        version: "0.1.0",
        capabilities: (1 << CAPABILITIES.events) | (1 << CAPABILITIES.commands),
      },
      clock: world.clock,
      random: () => world.random.u32(),
      link: {
        kind: "message",
        send: (bytes) => {
          note(said, bytes);
          client.publish(`tardi/${SITE}/pot/up`, bytes, { qos: 1 });
          return true;
        },
      },
    });
    await client.subscribe(`tardi/${SITE}/pot/down`, ({ payload }) => {
      note(heard, payload);
      board.receive(payload);
    });
    board.powerOn();
    board.setLink(true);
    await world.clock.advance(10_500);
    expect(said[0]).toMatchObject({ kind: "hello", major: 1, minor });
    expect(heard[0]).toMatchObject({ kind: "welcome", code: 0, minor: PROTOCOL_MINOR });
    expect(board.figures()).toMatchObject({ sessionOpen: true, messagesHeld: 0, messagesRefused: 0 });
    expect(world.gateway.device("pot")?.counts.messages).toBe(10);
    // The stamp stands behind the new field.
    const stamp = heard.find(({ kind }) => kind === "welcome") as { readonly hlc?: bigint };
    expect(said.filter(({ kind }) => kind === "event").at(-1)).toMatchObject({ hlc: expect.any(BigInt) });
    expect((said.at(-1) as { readonly hlc?: bigint }).hlc).toBeGreaterThan(stamp.hlc as bigint);
    const answer = world.gateway.command("pot", { name: "tick", args: {} });
    expect(await world.settle(answer as Promise<unknown>)).toMatchObject({ result: 42 });
  },
);

test("a Pico that was flashed with 0.2.0 takes an update from today's toolchain, and rolls it back", async () => {
  const world = await UpdateWorld.withPico({ flash: gunzipSync(released("pico-flash-0.2.0.bin.gz")) });
  expect(world.version).toBe("1.0.0");
  const update = await updateOf("pico", 5, { settleMs: 100 });
  expect([await world.update(update), world.version]).toEqual(["confirmed", "1.5.0"]);
  expect([await world.revert(5), world.version]).toEqual(["reverted UPDATE_TAKEN_BACK", "1.0.0"]);
  expect(accountOf(await world.records(), DEVICE)).toMatchObject({ gaps: 0, twice: [] });
});

test.runIf(IS_HUNT)(
  "a release that 0.2.0 has signed still gives the signed image, which a Pico installs",
  async () => {
    const file = gunzipSync(released("release-0.2.0.wasm.gz"));
    expect(await prepareUpdate(file, "virtual")).toMatchObject({ sequence: 5 });
    const world = await UpdateWorld.withPico();
    expect(await world.update(await prepareUpdate(file, "pico"))).toBe("confirmed");
  },
);

test.runIf(IS_HUNT)(
  "a Pico that was flashed with 0.5.0 takes a revision's build, and then refuses another's",
  async () => {
    const world = await UpdateWorld.withPico({ flash: gunzipSync(released("pico-flash-0.5.0.bin.gz")) });
    const app = await builtApp(UPDATED_APP);
    const send = async (sequence: number, revision: string) => {
      const manifest = { ...app.manifest, version: `1.${sequence}.0` };
      const builds = ["a", "b"].map((one) => ({ ...app, manifest: { ...manifest, revision: one } }));
      const terms = { key: KEY, sequence, boards: ["pico"], settleMs: 100, trialMs: 5000 };
      return world.update(await prepareUpdate(await makeRelease(builds, terms), "pico", { revision }));
    };
    expect(await send(6, "b")).toBe("confirmed");
    expect(world.gateway.device(DEVICE)).toMatchObject({ version: "1.6.0", revision: "b" });
    expect(await send(7, "a")).toBe("refused UPDATE_REVISION");
  },
);
