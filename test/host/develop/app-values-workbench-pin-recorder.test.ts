/** A developer sees a simulated board's variables in a debugger, and its parts and pins on the page. */
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { Circuit } from "../../../boards/parts/circuit.ts";
import { AppValues } from "../../../host/develop/app-values.ts";
import { offerVariables } from "../../../host/develop/app-variables.ts";
import { PinRecorder } from "../../../host/develop/web/pin-recorder.ts";
import { Workbench } from "../../../host/develop/web/workbench.ts";
import { assemble } from "../../../host/simulation/tools/firmware/wiring.ts";

describe("an app's memory", () => {
  const field = (name: string, offset: number, representation = "reference") => [
    name,
    offset,
    representation,
  ];
  const library = (name: string, ...fields: string[]) => ({
    name,
    isLibrary: true,
    fields: fields.map((one, at) => field(one, 4 * at)),
  });
  const SHAPES = Object({
    10: {
      name: "Pump",
      fields: [
        field("next", 0),
        field("isOn", 4, "bool"),
        field("$hasCause", 4, "bool"),
        field("level", 8, "f64"),
      ],
    },
    11: library("Map", "keyList", "valueList"),
    12: library("Set", "keyList"),
    13: library("Dictionary", "$keys", "$values"),
    14: { name: "Uint8Array", typedArray: "owner" },
    15: { name: "Uint16Array", typedArray: "view" },
    16: { name: "Function", fields: [field("captured", 0)] },
    17: { name: "Map", fields: [field("own", 0, "i32")] },
  });

  /** Lays objects out as firmware/typescript-runtime/values.ts describes: an id and a size in bytes stand before each. */
  function heap() {
    const memory = Buffer.alloc(1024);
    let end = 40;
    const put = (id: number, contents: ArrayBufferView): number => {
      const address = end + 8;
      memory.writeUInt16LE(id, end);
      memory.writeUInt32LE(contents.byteLength, end + 4);
      memory.set(new Uint8Array(contents.buffer, contents.byteOffset, contents.byteLength), address);
      end = address + 8 * Math.ceil(contents.byteLength / 8);
      return address;
    };
    const words = (id: number, ...all: number[]) => put(id, Uint32Array.from(all));
    const array = (...boxes: (number | bigint)[]) =>
      words(257, put(1, BigUint64Array.from([...boxes, 99].map(BigInt))), boxes.length);
    const values = new AppValues(memory.buffer, SHAPES);
    const text = (value: string) => put(2, Buffer.from(value, "utf16le"));
    return {
      memory,
      put,
      words,
      array,
      text,
      values,
      copy: (address: number) => values.copyOf(address, "reference"),
    };
  }
  const integer = (value: number) => (1n << 32n) + BigInt(value >>> 0);

  test("has numbers of each width, and constants as small references", () => {
    const { values, put, copy } = heap();
    const address = put(256, BigInt64Array.of(-2n));
    expect([
      values.load(address, "i32"),
      values.load(address, "i64"),
      values.load(address, "tagged"),
      values.load(address, "box"),
      copy(address),
    ]).toEqual([-2, -2n, -2n, -2n, 2n ** 64n - 2n]);
    expect([
      values.copyOf(-1, "u32"),
      values.copyOf(-1, "i32"),
      values.copyOf(0, "bool"),
      values.copyOf(integer(-5), "tagged"),
    ]).toEqual([4_294_967_295, -1, false, -5]);
    // These are the bits of -1.5, moved up by two tags.
    expect(values.copyOf(BigInt.asIntN(64, 0xbff8_0002_0000_0000n), "box")).toBe(-1.5);
    expect([0, 8, 16, 24, 32].map(copy)).toEqual([undefined, undefined, null, false, true]);
  });

  test("has strings, arrays with holes, collections and typed arrays", () => {
    const { words, array, text, put, copy } = heap();
    expect(copy(array(text("é"), 0, integer(1), 0))).toStrictEqual(Object.assign(Array(4), { 0: "é", 2: 1 }));
    const [keys, items] = [array(text("__proto__"), 0, text("b")), array(integer(1), 0, 32)];
    const entries = [
      ["__proto__", 1],
      ["b", true],
    ] as const;
    expect([
      copy(words(11, keys, items)),
      copy(words(12, keys)),
      Object.entries(Object(copy(words(13, keys, items)))),
      copy(words(11, 0, 0)),
      copy(array()),
    ]).toEqual([new Map<string, unknown>(entries), new Set(["__proto__", "b"]), entries, new Map(), []]);
    const owner = put(14, Uint8Array.of(1, 0, 2, 0, 3, 0, 4, 0));
    expect([copy(put(14, Uint8Array.of(7, 8))), copy(words(15, owner, 1, 4))]).toEqual([
      Uint8Array.of(7, 8),
      Uint16Array.of(3),
    ]);
  });

  test("has instances under their class's name, which may refer to themselves", () => {
    const { memory, words, copy } = heap();
    const address = words(10, 0, 1, 0, 0);
    memory.writeUInt32LE(address, address);
    memory.writeDoubleLE(0.5, address + 8);
    const pump = Object(copy(address));
    expect([String(pump), Object.keys(pump), pump.next === pump, pump.isOn, pump.level]).toEqual([
      "[object Pump]",
      ["next", "isOn", "level"],
      true,
      true,
      0.5,
    ]);
    expect(
      [words(16, 8), words(17, 5), words(99)]
        .map(copy)
        .map((one) => [String(one), ...Object.values(Object(one))]),
    ).toEqual([["[object Function]"], ["[object Map]", 5], ["[object object of the SDK]"]]);
  });

  test("is shown as the variables of the paused frame, of its file, and of the other files", () => {
    const { memory, words, text } = heap();
    const cell = words(1, 0, words(1, 0, 0, 7));
    const roots = words(1, 0, text("moved"), cell);
    const variable = (name: string, place: string, more: object = {}) => ({
      name,
      place,
      path: [],
      representation: "i32",
      ...more,
    });
    const variables = [
      variable("n", "a"),
      variable("n", "b"),
      variable("s", "s", { rootOffset: 4, representation: "reference" }),
      variable("deep", "c", { path: [4, 8], rootOffset: 8 }),
      variable("early", "zero", { path: [4] }),
      variable("gone", "none"),
    ];
    const functions = [
      { marker: "other", variables: [] },
      { marker: "here", file: "app.ts", variables },
    ];
    const files = { "app.ts": [variable("n", "global")], "lib.ts": [variable("m", "global")] };
    onTestFinished(() => void Reflect.deleteProperty(globalThis, "variables"));
    offerVariables(Object({ functions, files, shapes: SHAPES }), () =>
      Object({ memory, global: { value: 3 } }),
    );
    const watch = (marker: number) =>
      Object(globalThis).variables(
        Object.fromEntries(
          Object.entries({
            here: marker,
            $roots: roots,
            a: 1,
            b: 2,
            s: text("local"),
            c: marker ? 0 : cell,
            zero: 0,
          }).map(([name, value]) => [`$${name}`, { value }]),
        ),
      );
    const all = { n: 1, "n (2)": 2, "n (3)": 3, deep: 7, "lib.ts": { m: 3 } };
    expect([watch(0), watch(1)]).toStrictEqual([
      { ...all, s: "local" },
      { ...all, s: "moved" },
    ]);
    expect(Object(globalThis).variables()).toEqual({ "app.ts": { n: 3 }, "lib.ts": { m: 3 } });
  });
});

/** Returns what moves a circuit's time, in milliseconds. */
function clockOf(circuit: Circuit, startMs = 0): (ms: number) => void {
  let nowNs = startMs * 1e6;
  circuit.time.source = { nowNs: () => nowNs, rescheduled: () => {} };
  return (ms) => {
    nowNs += ms * 1e6;
    circuit.time.run(nowNs);
  };
}

describe("the recorder of pins", () => {
  function record() {
    const circuit = new Circuit();
    const pass = clockOf(circuit, 5);
    circuit.wire(3);
    const recorder = new PinRecorder(circuit, [2, 3, 4]);
    return {
      circuit,
      pass,
      recorder,
      set: (pin: number, level: 0 | 1) => circuit.wire(pin).setBoard(level, 0),
    };
  }

  test("traces the pins that have a part or have changed, in slices of 50 ms", () => {
    const { pass, recorder, set } = record();
    for (const [ms, level] of [
      [100, 1],
      [60, 0],
      [10, 1],
    ] as const) {
      pass(ms);
      set(2, level);
    }
    pass(80);
    expect(recorder.views()).toEqual([
      { pin: 2, state: "high", trace: `${" ".repeat(194)}0011x1` },
      { pin: 3, state: "low", trace: `${" ".repeat(194)}000000` },
    ]);
    pass(10_000);
    expect(recorder.views()[0]?.trace).toBe("1".repeat(200));
  });

  test("exports its edges in the order of time, and PWM as x", () => {
    const { circuit, pass, recorder, set } = record();
    pass(1);
    set(3, 1);
    pass(1);
    circuit.board.pwm = (pin) => ({ hz: 50.2, duty: [0.25, 1, 0][pin - 2] ?? 0 });
    expect(recorder.views().map(({ state }) => state)).toEqual(["PWM 50 Hz, 25 %", "PWM 50 Hz, 100 %"]);
    expect(recorder.vcd().split("\n").slice(2).join(" ")).toBe(
      "$var wire 1 p2 GP2 $end $var wire 1 p3 GP3 $end $upscope $end $enddefinitions $end #0 0p2 0p3 #1000000 1p3 #2000000 xp2 #2000001 ",
    );
  });
});

describe("the workbench", () => {
  function bench() {
    const part = (name: string, type: string, options: object) =>
      Object({ name, type, options, initial: {} });
    const wiring = [
      part("key", "button", { pin: 2 }),
      part("pump", "relay", { pin: 28, on: "high" }),
      part("oled", "ssd1306", { sda: 4, scl: 5 }),
      part("strip", "ws2812", { pin: 6, length: 2 }),
    ];
    const board = {
      ...{ ...assemble(wiring), wiring, title: "Pico", setPower: vi.fn(), setLink: vi.fn() },
      ...{ pinout: { pins: 40, reservedPins: [4, 23] }, pinPrefix: "GPIO", pinMode: vi.fn() },
      uses: [2, 0].map((pin) => ({ pin, use: "input" })),
      analogLevels: new Map([[1, 0.5]]),
    };
    return { board, pass: clockOf(board.circuit), workbench: new Workbench(Object(board)) };
  }

  test("shows each part with its pins, its controls and its lights", () => {
    const { board, workbench } = bench();
    expect(workbench.view().parts[1]?.lights).toEqual([0]);
    board.circuit.wire(28).setBoard(1, 0);
    const {
      parts: [key, pump, oled, strip],
      pins,
      inputs: _,
      ...rest
    } = workbench.view();
    expect([rest, pins.map(({ pin }) => pin)]).toEqual([
      { title: "Pico", pinPrefix: "GPIO", isPowered: true, isLinked: true },
      [2, 4, 5, 6, 28],
    ]);
    expect(key).toMatchObject({
      pins: { contact: 2 },
      controls: [{ value: 0, low: 0, high: 1, isSwitch: true }],
    });
    expect([pump?.lights, strip?.lights, oled?.pixels]).toEqual([
      [0x22cc55],
      [0, 0],
      Array(64).fill("0".repeat(128)),
    ]);
  });

  test("drives the inputs that have no part, on all pins of the board", () => {
    const { board, pass, workbench } = bench();
    const levels = () => workbench.view().inputs.map(({ name, value }) => `${name} ${value}`);
    board.circuit.wire(0).setBoard(undefined, 1);
    expect(levels()).toEqual(["GPIO0 1", "ADC1 50"]);
    board.pinMode.mockImplementation((pin) => ([23, 39].includes(pin) ? "input" : "off"));
    expect(levels()).toEqual(["GPIO0 1", "GPIO39 0", "ADC1 50"]);
    board.pinMode.mockReset();
    workbench.act({ kind: "pulse", input: "GPIO0" });
    workbench.act({ kind: "drive", input: "GPIO39", value: 1 });
    workbench.act({ kind: "drive", input: "ADC1", value: 25 });
    pass(149);
    expect(levels()).toEqual(["GPIO0 0", "GPIO39 1", "ADC1 25"]);
    pass(1);
    expect([levels()[0], workbench.recorder.vcd()]).toEqual([
      "GPIO0 1",
      expect.stringContaining("p39 GPIO39"),
    ]);
    for (const [input, value, words] of [
      ["GPIO2", 1, "no such input GPIO2"],
      ["GPIO0", 2, "must be 0 or 1"],
      ["ADC1", 101, "must be from 0 to 100"],
    ] as const)
      expect(() => workbench.act({ kind: "drive", input, value })).toThrow(words);
  });

  test("switches power and link only when they change, and holds a click for 150 ms", () => {
    const { board, pass, workbench } = bench();
    for (const [kind, isOn] of [
      ["power", true],
      ["power", false],
      ["link", false],
      ["link", true],
    ] as const)
      workbench.act({ kind, isOn });
    expect([board.setPower.mock.calls, board.setLink.mock.calls, workbench.view().isPowered]).toEqual([
      [[false]],
      [[false], [true]],
      false,
    ]);
    const state = () => workbench.view().parts[0]?.controls[0];
    const target = { part: "key", control: state()?.name ?? "" };
    workbench.act({ kind: "click", ...target });
    const values = [149, 1].map((ms) => {
      pass(ms);
      return state()?.value;
    });
    for (const value of [0, 1]) workbench.act({ kind: "set", ...target, value });
    pass(1000);
    expect([...values, state()?.value]).toEqual([1, 0, 1]);
    for (const value of [-1, 2])
      expect(() => workbench.act({ kind: "set", ...target, value })).toThrow("must be from 0 to 1");
    expect(() => workbench.act({ kind: "click", part: "key", control: "x" })).toThrow("no control key x");
  });
});
