/**
 * Hands the app's functions to the SDK. The SDK takes plain AssemblyScript functions, so each callback gets a
 * generated function that finds the closure and calls it. Where it finds the closure depends on the case:
 *
 * - A function that captures nothing is known when the app is built.
 * - A call that runs once has a global for its closure.
 * - All other calls share a pool for each signature (firmware/typescript-runtime/callbacks.ts).
 */
import type ts from "typescript";
import { runsOnce } from "../../analyse/scopes.ts";
import { type Body, GENERATED } from "../../infer/body.ts";
import { UNDEFINED } from "../../infer/inferred.ts";
import { Slot } from "../../infer/slot.ts";
import type { Unit } from "../../infer/unit.ts";
import { codeAs, numberValue, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { split } from "../operations/dispatch.ts";
import { propagateIfThrown, throwError, thrownValue } from "../operations/exceptions.ts";
import { callValue } from "./calls.ts";
import { fromSdk, machineTypeOf, toSdk } from "./sdk-values.ts";

const POOL_ENTRIES = 32;
/** The key of an entry that becomes free when it is called. */
export const ONCE = "u32(0x80000000)";

export interface BoundCallback {
  /** The function to pass to the SDK. */
  readonly code: string;
  /** The pool and the index of the entry, if the closure is in a pool. */
  readonly entry?: { readonly pool: string; readonly index: string };
}

/** `key` says which earlier registration this one replaces: see `bindCallback` in the runtime. */
export function bindCallback(
  body: Body,
  closure: Value,
  type: ts.FunctionTypeNode,
  key: string,
): BoundCallback {
  const { world } = body;
  const reference = codeAs(closure, "reference");
  if (reference.startsWith("$object")) {
    const signature = signatureOf(type);
    return { code: world.memo(reference, signature, () => callbackUnit(body, type, () => closure)).name };
  }
  if (runsOnce(body.node, world.setup)) {
    const { slot, name, unit } = world.memo(body.node, type, () => ownGlobal(body, type));
    body.write(slot, closure.type);
    body.branch(body.test(`(${name} != 0)`), () =>
      throwError(body, "TypeError", "setup() must not be called by the app"),
    );
    body.emit(`${name} = ${reference};`);
    return { code: unit.name };
  }
  const { slot, name } = poolOf(body, type);
  body.write(slot, closure.type);
  body.markSite();
  const index = body.temporary("i32", `i32($.bindCallback(${name}, ${reference}, ${key}))`);
  propagateIfThrown(body);
  return { code: `unchecked(${name}$functions[${index}])`, entry: { pool: name, index } };
}

/** Returns the name of the pool's memory for a signature, without creating its functions. */
export function poolMemory(world: World, signature: string): string {
  return world.memo("pool memory", signature, () => {
    const name = world.uniqueName("pool");
    world.declarations.set(name, `@lazy const ${name}: u32 = u32(memory.data(${8 * POOL_ENTRIES}, 4));`);
    return name;
  });
}

/** Lowers what runs on behalf of the system. An exception that reaches this point stops the app. */
export function outermost(body: Body, lower: () => void): void {
  body.enclose("block", (end) => {
    body.enclose("block", (target) => {
      body.enclosing = [{ kind: "catch", target, stopsApp: true }];
      lower();
      body.jump(end);
    });
    if (body.isSet(body.world.defersErrors)) body.emit("$.failIfDeferred();");
    if (body.isReachable) body.library("stopUncaught", thrownValue(body));
  });
}

function ownGlobal(body: Body, type: ts.FunctionTypeNode): { slot: Slot; name: string; unit: Unit } {
  const { world } = body;
  const slot = new Slot();
  const name = world.uniqueName("callback");
  world.declarations.set(name, `let ${name}: u32 = 0;`);
  world.roots.add(`${name} = $.visit(${name});`);
  return {
    slot,
    name,
    unit: callbackUnit(body, type, (inner) => inner.compute(inner.read(slot), name, "reference")),
  };
}

function poolOf(body: Body, type: ts.FunctionTypeNode): { slot: Slot; name: string } {
  const { world } = body;
  const signature = signatureOf(type);
  return world.memo("pool", signature, () => {
    const slot = new Slot();
    const name = poolMemory(world, signature);
    const take = (inner: Body): Value =>
      inner.compute(inner.read(slot), `$.takeCallback(${name}, $index)`, "reference");
    const unit = callbackUnit(body, type, take, ["$index: u32"]);
    const passed = type.parameters.map((_, at) => `, $p${at}`).join("");
    const result = machineTypeOf(type.type);
    const functions = Array.from({ length: POOL_ENTRIES }, (_, index) => {
      const call = `${result === "void" ? "" : "return "}${unit.name}(${index}${passed});`;
      return `(${parameterList(type).join(", ")}): ${result} => { ${call} }`;
    });
    world.declarations.set(
      `${name}$functions`,
      `@lazy const ${name}$functions: StaticArray<${signature}> = [${functions.join(", ")}];`,
    );
    world.roots.add(`$.visitCallbacks(${name});`);
    return { slot, name };
  });
}

function callbackUnit(
  outer: Body,
  type: ts.FunctionTypeNode,
  closureOf: (body: Body) => Value,
  leading: readonly string[] = [],
): Unit {
  const { world } = outer;
  const unit = world.newUnit("~lib/callback", type);
  const result = machineTypeOf(type.type);
  unit.isCallback = true;
  GENERATED.set(unit, (body) => {
    unit.output.signature = `(${[...leading, ...parameterList(type)].join(", ")}): ${result}`;
    body.set(unit.isLate);
    outermost(body, () => {
      const given = type.parameters.map((parameter, at) => fromSdk(body, `$p${at}`, parameter.type));
      const value = callValue(body, closureOf(body), { given }, "the callback");
      if (result === "void") body.end("return;");
      else {
        const status = split(
          body,
          value,
          { kinds: UNDEFINED },
          () => numberValue(0),
          (other) => other,
        );
        body.end(`return ${toSdk(body, status, type.type)};`);
      }
    });
  });
  world.reach(unit);
  return unit;
}

function parameterList(type: ts.FunctionTypeNode): readonly string[] {
  return type.parameters.map((parameter, at) => {
    const name = machineTypeOf(parameter.type);
    if (name === "Uint8Array") return `$p${at}: StaticArray<u8>`;
    return `$p${at}: ${/^[A-Z]/.test(name) ? `${name}$sdk` : name}`;
  });
}

export function signatureOf(type: ts.FunctionTypeNode): string {
  return `(${parameterList(type).join(", ")}) => ${machineTypeOf(type.type)}`;
}
