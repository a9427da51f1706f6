/**
 * WebAssembly's own tests, compiled by boards/toolchain/back-end and run on an emulated processor. Two
 * deviations: memory does not grow, which the specification allows and DEVIATIONS counts; and a float that
 * does not fit an integer is an invalid conversion, as in V8, where the tests call some an overflow.
 */
import { expect, test } from "vitest";
import { decode } from "../../../boards/toolchain/back-end/decode.ts";
import type { Loaded, LoadModule } from "../../support/compiler/loaded.ts";
import { commandsOf, wasmOf, wordsOfConstants } from "../../support/compiler/wat.ts";
import { publicData } from "../../support/public-data.ts";

const DATA = publicData("wasm-core");
const FILES =
  `br br_if br_table call call_indirect conversions f32 f32_cmp f64 f64_cmp fac float_misc globals i32
  i64 if int_exprs load local_get local_set local_tee loop memory_trap nop return select store traps`.split(
    /\s+/,
  );
const PAGE_BYTES = 65_536;
const DEVIATIONS = 10;
const TRAPS: Readonly<Record<string, RegExp>> = {
  unreachable: /^unreachable/,
  memory: /^out of bounds memory/,
  "divide-by-zero": /^integer divide by zero/,
  "integer-overflow": /^integer overflow/,
  "invalid-conversion": /^invalid conversion|^integer overflow/,
  "call-indirect": /^undefined|^uninitialized|^indirect call/,
  stack: /^call stack exhausted/,
};

const CONSTANT = /\([if]\d\d\.const (?!nan:[ac])[^)]+\)/g;
const CALL = /^(?:\(\w+\s+)?\(invoke\s+"([^"]*)"((?:\s*\([^)]*\))*)\s*\)(.*)$/s;

function isNan(wanted: string, [low, high]: readonly [number, number]): boolean {
  const [top, rest, quiet] = wanted.includes("f64") ? [high, low, 0x7ff8_0000] : [low, 0, 0x7fc0_0000];
  return wanted.includes("canonical") ? (top & 0x7fff_ffff) === quiet && rest === 0 : (top & quiet) === quiet;
}

/** For each call of a script: what is wrong, or "". What only tests a validator is left to V8. */
function* verdicts(loadModule: LoadModule, wast: string): Generator<string> {
  const commands = commandsOf(wast);
  const constants = commands.flatMap((command) => (CALL.test(command) && command.match(CONSTANT)) || []);
  const known = wordsOfConstants([...new Set(constants)]);
  const words = (text: string) => (text.match(CONSTANT) ?? []).flatMap((one) => known.get(one) as number[]);
  let source = "";
  let loaded: Loaded | undefined;
  for (const command of commands) {
    if (command.startsWith("(module")) [source, loaded] = [command, undefined];
    if (!command.includes("(invoke")) continue;
    const [, name = "", parameters = "", wanted = ""] = CALL.exec(command) as RegExpExecArray;
    loaded ??= loadModule(wasmOf(source), decode(wasmOf(source)).pages * PAGE_BYTES);
    const got = loaded.call(name, words(parameters));
    const [, trap] = wanted.split('"');
    const isRight =
      typeof got === "string"
        ? TRAPS[got]?.test(trap ?? "")
        : /nan:[ac]/.test(wanted)
          ? isNan(wanted, got)
          : trap === undefined && words(wanted).every((word, half) => word === got[half]);
    yield isRight ? "" : `${command} gave ${got}`;
  }
}

export function wasmCoreSuite(loadModule: LoadModule): void {
  test("the core tests of WebAssembly pass", ({ skip }) => {
    skip(!DATA.isThere, DATA.advice);
    const all = FILES.flatMap((name) => [...verdicts(loadModule, DATA.read(`${name}.wast`))]);
    const wrong = all.filter((verdict) => verdict !== "");
    expect(wrong.filter((line) => !line.includes("memory.grow"))).toEqual([]);
    expect([all.length, wrong.length]).toEqual([12_725, DEVIATIONS]);
  });
}
