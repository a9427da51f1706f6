/** Follows setup(), then every callback that it has asked for, until none finds anything new in memory. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Module, WasmFunction } from "../back-end/decode.ts";
import { followCalls } from "./call-tree.ts";
import { Interpreter, OutOfSteps } from "./interpreter.ts";
import { type Footprint, Memory, newFootprint } from "./memory.ts";
import { Runtime } from "./runtime.ts";
import type { Imports, Trace } from "./state.ts";
import { ARGUMENTS, SystemCalls, type Touch, timerId } from "./system-calls.ts";
import { anything, exactly, only, type Value } from "./values.ts";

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
  /** Why answers are wider than usual. */
  readonly doubts: readonly string[];
}
/** The limits count the interpreter's steps and not time, so that every machine gives the same answer. */
export interface Limits {
  /** The steps for setup(), if they are to be fewer than usual. */
  readonly setupSteps?: number;
  /** After a setup() with more steps, the callbacks are outlined at once. They take several times as many. */
  readonly longSetupSteps?: number;
  /** The steps for the callbacks. */
  readonly steps: number;
  /**
   * The steps for those of an app with a heap, once a pin is not known. The values in its
   * objects have then run together, and more steps seldom tell much.
   */
  readonly inexactSteps: number;
}
interface Callback {
  readonly name: string;
  /** The export that the system calls, and the id that it passes. */
  readonly from: string;
  readonly id?: number;
  readonly command?: number;
}

const SETUP_STEPS_MAX = 20_000_000;
const LIMITS: Limits = { steps: 20_000_000, inexactSteps: 400_000 };
const WILD_WRITE =
  "The app writes to an address that the analysis could not determine, so all values in its memory are treated as unknown.";
export const GAVE_UP =
  "The values in this app's callbacks are unknown, because following them would take too long. Each callback lists all that its code can call.";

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

/** Throws ARGUMENT or BUILD_SIZE. */
export function reachOf(module: Module, names: readonly string[], limits: Limits = LIMITS): Reach {
  checkIsApp(module);
  const exported = (name: string) => module.exports.get(name) as WasmFunction;
  const runtime = Runtime.of(module, names);
  const memory = new Memory(module, runtime !== undefined);
  const system = new SystemCalls(memory);
  let setupSteps = 0;
  const imports: Imports = (...call) => {
    const answer = system.call(...call);
    if (system.hasLostTrack && runtime) interpreter.stepsMax = setupSteps + limits.inexactSteps;
    return answer;
  };
  const interpreter = new Interpreter(module, memory, imports, runtime);
  const setupStepsMax = limits.setupSteps ?? SETUP_STEPS_MAX;
  interpreter.stepsMax = setupStepsMax;
  const follow = (name: string, exports: readonly string[], run: () => Trace): Reached => {
    system.touches = new Map();
    memory.footprint = newFootprint();
    const trace = run();
    const { footprint } = memory;
    memory.footprint = newFootprint();
    return { name, exports, trace, footprint, touches: [...system.touches.values()] };
  };
  const first = EXPORTS.slice(0, 2);
  const setup = withinSteps(() => follow("setup", first, () => interpreter.setUp(first.map(exported))));
  if (setup === undefined)
    throw new TardigradeError(
      "BUILD_SIZE",
      `The app has too many execution paths to inspect: ${setupStepsMax} steps were not enough. Inspect a part of it as a separate app.`,
    );
  // The runtime is not what its names promise, so its code is followed too.
  if (runtime && interpreter.hasStopped) return reachOf(module, [], limits);
  setupSteps = interpreter.steps;
  const isLongSetup = setupSteps > (limits.longSetupSteps ?? setupStepsMax);
  interpreter.stepsMax = setupSteps + (isLongSetup ? 0 : limits.steps);
  system.isSetup = false;
  const inbox = system.inbox && only(system.inbox);
  if (system.inbox) memory.scramble(system.inbox, exactly(INBOX_BYTES), system.input(ARGUMENTS));
  /** Follows all callbacks again and again, until a round finds nothing new. */
  const settled = (run: (one: WasmFunction, id: Value, isFirst: boolean) => Trace): Reached[] => {
    const progress = () => `${memory.growth} ${system.hasAlarm} ${system.watched.size}`;
    for (;;) {
      const before = progress();
      const entries = callbacksOf(system).map(({ name, from, id, command }, at) => {
        if (inbox && command !== undefined) memory.given = { address: inbox, value: exactly(command) };
        const value = id === undefined ? anything() : exactly(id);
        return follow(name, [from], () => run(exported(from), value, at === 0));
      });
      if (progress() === before) return entries;
    }
  };
  const followed = withinSteps(() => {
    // The callbacks of an app with a heap share most of their code, such as that of promises. So the first
    // rounds, which only find what memory can hold, follow that code once for all.
    if (runtime) settled((one, id, isFirst) => interpreter.callBack(one, [id], !isFirst));
    return settled((one, id) => interpreter.callBack(one, [id]));
  });
  if (followed === undefined) {
    const outlined = settled((one) => followCalls(one, imports, memory.footprint));
    return { entries: [setup, ...outlined], flows: unknownFlowsOf(system), doubts: [GAVE_UP] };
  }
  const { hasWildWrite } = memory;
  const flows = flowsOf(system, runtime !== undefined || hasWildWrite);
  return { entries: [setup, ...followed], flows, doubts: hasWildWrite ? [WILD_WRITE] : [] };
}

function withinSteps<Result>(follow: () => Result): Result | undefined {
  try {
    return follow();
  } catch (error) {
    if (error instanceof OutOfSteps) return undefined;
    throw error;
  }
}

function callbacksOf({ declared, hasAlarm, watched, hasTopics }: SystemCalls): Callback[] {
  const onTimer = (name: string, id: number): Callback => ({ name, from: "on_timer", id });
  return [
    ...declared.timer.map((period, at) => onTimer(period ? `every ${period}` : `timer ${at}`, timerId(at))),
    ...(hasAlarm ? [onTimer("after() and drivers", CALLBACK_ALARM)] : []),
    ...(watched.size > 0 ? [onTimer("edges", CALLBACK_EDGE)] : []),
    ...(hasTopics ? [onTimer("topics", CALLBACK_TOPICS)] : []),
    ...declared.command.map((name, at) => ({
      name: `command ${name ?? at}`,
      from: "on_command",
      command: at,
    })),
    ...(declared.shadow.length > 0 ? [{ name: "shadow changed", from: "on_shadow" }] : []),
  ];
}

function unknownFlowsOf({ inputs, outputs }: SystemCalls): Flow[] {
  return [...outputs.keys()].flatMap((to) => {
    const from = inputs.filter((input) => input !== to);
    return from.length === 0 ? [] : { from, to, isUnknown: true };
  });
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
