/** The large build of the system and a TableReceiver, with the longest tables and a link that misbehaves. */
import { expect, test } from "vitest";
import { VirtualBoard } from "../../boards/simulators/virtual/board.ts";
import { buildSystem } from "../../boards/toolchain/build.ts";
import { factsIn } from "../../protocols/app-data.ts";
import { isOfLargeTables, TableReceiver, type WholeHello } from "../../protocols/large-tables.ts";
import { decodeMessage, encodeMessage } from "../../protocols/message.ts";
import type { AppData, Message, Shadow } from "../../protocols/messages.generated.ts";
import { labelsIn, statesDescribedIn } from "../../protocols/state-descriptions.ts";
import { PROTOCOL_MAJOR, PROTOCOL_MINOR } from "../../protocols/table.ts";
import { moduleOf } from "../support/gateway/plugins.ts";

const system = await WebAssembly.compile((await buildSystem({ hasLargeTables: true })).wasm);
const nameOf = (index: number, fill = "x"): string => String.fromCharCode(48 + index).padEnd(24, fill);

/** The app tries to declare 70 of everything, with names of 24 bytes, and makes as many strings as it can. */
async function boardOf({ isLarge = true, fill = "x" } = {}) {
  const app = `(module
    (import "tardi" "${isLarge ? "large_tables" : "random"}" (func $ask (result i32)))
    (import "tardi" "metric" (func $metric (param i32 i32 i32 i32) (result i32)))
    (import "tardi" "command" (func $command (param i32 i32 i32) (result i32)))
    (import "tardi" "shadow_declare" (func $declare (param i32 i32 i32 f64) (result i32)))
    (import "tardi" "shadow_report_text" (func $text (param i32 i32 i32) (result i32)))
    (memory (export "memory") 1)
    (data (i32.const 0) "${fill.repeat(48)}")
    (data (i32.const 120) "\\00\\80\\01\\00")
    (func (export "setup") (local $n i32)
      (drop (call $ask))
      (loop $next
        (i32.store8 (i32.const 0) (i32.add (local.get $n) (i32.const 48)))
        (drop (call $metric (i32.const 0) (i32.const 24) (i32.const 1) (i32.const 8)))
        (drop (call $command (i32.const 0) (i32.const 24) (i32.const 1024)))
        (if (i32.lt_s (call $declare (i32.const 0) (i32.const 24) (i32.const 3) (f64.const 0)) (i32.const 0))
          (then (drop (call $declare (i32.const 0) (i32.const 24) (i32.const 2) (f64.const 0.1)))))
        (drop (call $text (local.get $n) (i32.const 0) (i32.const 48)))
        (br_if $next (i32.lt_u (local.tee $n (i32.add (local.get $n) (i32.const 1))) (i32.const 70))))
      (drop (call $text (i32.const -3) (i32.const 100) (i32.const 24)))))`;
  const sent: Message[] = [];
  let random = fill.charCodeAt(0) << 16;
  const board = new VirtualBoard({
    id: "meter",
    system,
    image: {
      app: await WebAssembly.compile(new Uint8Array(await moduleOf(app))),
      name: "meter",
      version: "1.0.0",
      capabilities: 0xff,
    },
    clock: { monotonicMs: () => 0, alarm: () => () => {} },
    random: () => ++random,
    link: {
      kind: "message",
      send: (bytes) => {
        const decoded = decodeMessage(bytes);
        return decoded.ok && sent.push(decoded.message) > 0;
      },
    },
  });
  board.powerOn();
  board.setLink(true);
  return (message: Message): Message => {
    sent.length = 0;
    board.receive(encodeMessage(message));
    return sent[0] as Message;
  };
}

/** Each round trip takes 10 ms, and each piece arrives twice. `change` may damage a piece, or lose it. */
function greet(
  receiver: TableReceiver,
  ask: (message: Message) => Message,
  change = (piece: AppData, _trip: number): AppData | undefined => piece,
) {
  let step = receiver.take(ask({ kind: "helloRequest", code: 0 }), 0);
  let trips = 0;
  while (step.type === "send") {
    const piece = change(ask(step.message) as AppData, ++trips);
    if (piece === undefined) break;
    step = receiver.take(piece, 10 * trips);
    expect(receiver.take(piece, 10 * trips).type).toBe("ignore");
  }
  return { end: step.type, trips, hello: (step.type === "deliver" && step.message) as WholeHello };
}

test("the longest tables arrive whole, and the longest report fits into a sealed message", async () => {
  const ask = await boardOf();
  const receiver = new TableReceiver();
  // This is what makes an older gateway refuse it.
  expect(ask({ kind: "helloRequest", code: 0 })).toMatchObject({ major: PROTOCOL_MAJOR + 1 });
  const { hello, trips } = greet(receiver, ask);
  expect(hello).toMatchObject({ major: PROTOCOL_MAJOR, uptimeUs: 10_000 * trips, commands: { length: 32 } });
  expect(hello.metrics).toEqual(
    Array.from({ length: 64 }, (_, at) => ({ name: nameOf(at), unit: "xxxxxxxx" })),
  );
  const { session } = hello;
  const sent = ask({
    kind: "welcome",
    session,
    code: 0,
    boot: 0,
    seq: 0,
    window: 8,
    wallMs: 0,
    minor: PROTOCOL_MINOR,
  }) as Shadow;
  expect(encodeMessage({ ...sent, version: 2 ** 32 - 1, hlc: 1n << 60n }).length).toBeLessThanOrEqual(1247);
  const { message: report } = receiver.take(sent, 0) as { message: Shadow };
  expect(report.entries).toEqual(
    Array.from({ length: 64 }, (_, at) => ({
      key: nameOf(at),
      value: at < 16 ? nameOf(at).padEnd(48, "x") : 0.1,
    })),
  );
  expect(factsIn(report)).toMatchObject({ kept: new Set([nameOf(63)]), waiting: new Set([nameOf(48)]) });
  expect(receiver.take({ ...sent, values: sent.values?.slice(0, -1) as Uint8Array }, 0).type).toBe("damaged");
  greet(receiver, await boardOf({ fill: "y" }));
  expect(receiver.take(sent, 0).type).toBe("needs-hello");
});

test("a transfer goes on after a loss, is not repeated, and begins again for another app", async () => {
  const ask = await boardOf();
  const receiver = new TableReceiver();
  const whole = greet(new TableReceiver(), ask).trips;
  expect(greet(receiver, ask, (piece, trip) => (trip < 4 ? piece : undefined)).end).toBe("send");
  expect(greet(receiver, ask)).toMatchObject({ end: "deliver", trips: whole - 3 });
  expect(greet(receiver, ask)).toMatchObject({ end: "deliver", trips: 1 });
  expect(greet(receiver, await boardOf({ fill: "y" })).hello.metrics[0]?.name).toBe(nameOf(0, "y"));
});

test("damaged tables are refused, and fetched again after the next hello", async () => {
  const ask = await boardOf();
  const receiver = new TableReceiver();
  expect(greet(receiver, ask, (piece) => ({ ...piece, bytes: piece.bytes.with(20, 0x21) })).end).toBe(
    "damaged",
  );
  expect(greet(receiver, ask).end).toBe("deliver");
});

test("an app that does not ask for large tables keeps its limits and its hello on the large system", async () => {
  const hello = (await boardOf({ isLarge: false }))({ kind: "helloRequest", code: 0 });
  expect(hello).toMatchObject({ major: PROTOCOL_MAJOR, metrics: { length: 16 }, commands: { length: 8 } });
  expect(isOfLargeTables(hello)).toBe(false);
});

test("a page moves the indexes of later descriptions, and the labels of metrics and commands describe no state", () => {
  const names = Array.from({ length: 20 }, (_, at) => `n${at}`);
  const descriptions = Uint8Array.of(0x1f, 0, 0x23, 1, 65, 0x37, 1, 66, 0x0f, 0, 0x18, 1, 67);
  const entries = names.map((key) => ({ key, value: 0 }));
  expect(statesDescribedIn({ entries, descriptions })).toEqual([{ name: "n18", label: "A" }]);
  expect(
    labelsIn(
      descriptions,
      names.map((name) => ({ name })),
      names,
    ),
  ).toEqual({ metrics: { n19: "B" }, commands: { n1: "C" } });
});
