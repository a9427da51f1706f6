/** Follows setup(), then every callback that it has asked for, until none finds anything new in memory. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Module, WasmFunction } from "../compiler/decode.ts";
import { Interpreter } from "./interpreter.ts";
import { type Footprint, Memory, newFootprint } from "./memory.ts";
import { Runtime } from "./runtime.ts";
import type { Trace } from "./state.ts";
import { ARGUMENTS, SystemCalls, type Touch, timerId } from "./system-calls.ts";
import { anything, exactly, only } from "./values.ts";

/** A way into the app. */
export interface Reached {
  readonly name: string;
  readonly exports: readonly string[];
  readonly touches: readonly Touch[];
  readonly trace: Trace;
  readonly footprint: Footprint;
}
/** The inputs that may change what an output gets, or whether it gets anything. */
export interface Flow {
  readonly from: readonly string[];
  readonly to: string;
  /** The analysis could rule out no input, so `from` has all of them. */
  readonly isUnknown?: true;
}
export interface Reach {
  readonly entries: readonly Reached[];
  readonly flows: readonly Flow[];
  readonly hasWildWrite: boolean;
}

const EXPORTS = ["start", "setup", "on_timer", "on_command", "on_shadow"];
/** As firmware/sdk/timer.ts and command.ts have them. */
const CALLBACK_ALARM = 8;
const CALLBACK_EDGE = 9;
const CALLBACK_TOPICS = 19;
const INBOX_BYTES = 328;
/** With fewer inputs or outputs, it is plausible that each input does affect each output. */
const BLURRED_MIN = 3;

export function checkIsApp(module: Module): void {
  const missing = EXPORTS.find((name) => !module.exports.has(name));
  if (missing !== undefined)
    throw new TardigradeError(
      "ARGUMENT",
      `That module is not an app: it exports no ${missing}(). Name an app.ts, a release, or the app.wasm of \`tardi build --out\`.`,
    );
}

export function reachOf(module: Module, names: readonly string[]): Reach {
  checkIsApp(module);
  const exported = (name: string) => module.exports.get(name) as WasmFunction;
  const runtime = Runtime.of(module, names);
  const memory = new Memory(module, runtime !== undefined);
  const system = new SystemCalls(memory);
  const interpreter = new Interpreter(module, memory, (...call) => system.call(...call), runtime);
  const follow = (name: string, exports: readonly string[], run: () => Trace): Reached => {
    system.touches = new Map();
    memory.footprint = newFootprint();
    const trace = run();
    const { footprint } = memory;
    memory.footprint = newFootprint();
    return { name, exports, trace, footprint, touches: [...system.touches.values()] };
  };
  const first = EXPORTS.slice(0, 2);
  const setup = follow("setup", first, () => interpreter.setUp(first.map(exported)));
  // The runtime is not what its names promise, so its code is followed too.
  if (runtime && interpreter.hasStopped) return reachOf(module, []);
  system.isSetup = false;
  const inbox = system.inbox && only(system.inbox);
  if (system.inbox) memory.scramble(system.inbox, exactly(INBOX_BYTES), system.input(ARGUMENTS));
  // The callbacks of an app with a heap share most of their code, such as that of promises. So the first
  // rounds, which only find what memory can hold, follow that code once for all.
  let isRough = runtime !== undefined;
  let followed = 0;
  const callback = (name: string, from: string, id?: number) =>
    follow(name, [from], () => {
      const values = [id === undefined ? anything() : exactly(id)];
      return interpreter.callBack(exported(from), values, isRough && followed++ > 0);
    });
  const progress = () => `${memory.growth} ${system.hasAlarm} ${system.watched.size}`;
  for (;;) {
    const before = progress();
    followed = 0;
    const { timer, command, shadow } = system.declared;
    const callbacks = [
      ...timer.map((period, index) =>
        callback(period ? `every ${period}` : `timer ${index}`, "on_timer", timerId(index)),
      ),
      ...(system.hasAlarm ? [callback("after() and drivers", "on_timer", CALLBACK_ALARM)] : []),
      ...(system.watched.size > 0 ? [callback("edges", "on_timer", CALLBACK_EDGE)] : []),
      ...(system.hasTopics ? [callback("topics", "on_timer", CALLBACK_TOPICS)] : []),
      ...command.map((name, id) => {
        if (inbox) memory.given = { address: inbox, value: exactly(id) };
        return callback(`command ${name ?? id}`, "on_command");
      }),
      ...(shadow.length > 0 ? [callback("shadow changed", "on_shadow")] : []),
    ];
    if (progress() !== before) continue;
    const { hasWildWrite } = memory;
    const flows = flowsOf(system, runtime !== undefined || hasWildWrite);
    if (!isRough) return { entries: [setup, ...callbacks], flows, hasWildWrite };
    isRough = false;
  }
}

/** `isBlurred` says that the analysis cannot keep the values in memory apart. */
function flowsOf(system: SystemCalls, isBlurred: boolean): Flow[] {
  const flows = [...system.outputs].flatMap(([to, causes]) => {
    const from = system.inputs.filter((input) => input !== to && (causes & system.input(input)) !== 0n);
    return from.length === 0 ? [] : { from, to };
  });
  const inputs = [...new Set(flows.flatMap(({ from }) => from))];
  const hasAll = ({ from, to }: Flow) => inputs.every((input) => input === to || from.includes(input));
  const isUnknown = isBlurred && inputs.length >= BLURRED_MIN && flows.filter(hasAll).length >= BLURRED_MIN;
  return flows.map((flow) => (isUnknown && hasAll(flow) ? { ...flow, isUnknown } : flow));
}
