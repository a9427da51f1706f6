/**
 * The watch expression `variables(locals)`. V8 shows a debugger only WebAssembly's bits and addresses. But it
 * evaluates JavaScript in a paused frame, where `locals` has that frame's locals and our globals are visible.
 */
import type { AppExports } from "../../boards/simulators/virtual/exports.ts";
import type { DebugFacts, DebuggedVariable } from "../../boards/toolchain/front-end/emit/debug-facts.ts";
import { AppValues, type Bits, define } from "./app-values.ts";

/** V8 puts a $ before the name of each local. */
type Locals = Readonly<Record<`$${string}`, { readonly value: Bits } | undefined>>;

/** Makes the watch expression show the app that `running` returns. */
export function offerVariables(facts: DebugFacts, running: () => AppExports): void {
  define(globalThis, "variables", (locals: Locals = {}) => variablesOf(facts, running(), locals));
}

/** Returns the variables of the frame and of its file. Those of other files are under their paths. */
function variablesOf({ functions, files, shapes }: DebugFacts, app: AppExports, locals: Locals): object {
  const values = new AppValues(app.memory.buffer, shapes);
  const add = (scope: object, variable: DebuggedVariable, start: Bits): void => {
    const { name } = variable;
    const found = values.follow(variable, start);
    if (found === undefined) return;
    let key = name;
    for (let count = 2; Object.hasOwn(scope, key); count++) key = `${name} (${count})`;
    define(scope, key, found.value);
  };
  const all = {};
  const paused = functions.find(({ marker }) => locals[`$${marker}`] !== undefined);
  const roots = paused && locals[`$${paused.marker}`]?.value === 1 ? locals.$$roots?.value : undefined;
  for (const variable of paused?.variables ?? []) {
    const { place, rootOffset, path, representation } = variable;
    const bits =
      roots === undefined || rootOffset === undefined
        ? locals[`$${place}`]?.value
        : values.load(Number(roots) + rootOffset, path.length > 0 ? "reference" : representation);
    if (bits !== undefined) add(all, variable, bits);
  }
  for (const [file, variables] of Object.entries(files)) {
    const scope = file === paused?.file ? all : {};
    for (const variable of variables) add(scope, variable, Reflect.get(app, variable.place).value);
    if (scope !== all) define(all, file, scope);
  }
  return all;
}
