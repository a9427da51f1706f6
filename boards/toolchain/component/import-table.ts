/** Writes the C table through which a relocatable app image calls its host. */
import { type AbiEntry, abiEntries } from "../slot/module.ts";

/**
 * Returns the definition of `imports`, in the order of abi.def. `systemCall` names the C function for an
 * import of the app. The file that includes the table defines `report_trap`.
 */
export function importTable(systemCall: (entry: AbiEntry) => string): string {
  const rows = abiEntries().map((entry) => {
    if (entry.name.startsWith("tardi_")) return systemCall(entry);
    return entry.name === "app_trap" ? "report_trap" : entry.name.replace("__aeabi_", "arithmetic_");
  });
  return `static const relocatable_import imports[] = {\n${rows.map((row) => `  (relocatable_import)${row},\n`).join("")}};\n`;
}

const BITS: Readonly<Record<string, string>> = { double: "uint64_t", float: "uint32_t" };

/**
 * Returns the table for a component, whose system declares its functions in `systemHeader`. An image passes
 * floats as integers, so each function with a float gets a wrapper, in case the host's ABI uses the FPU.
 */
export function componentImports(systemHeader: string): string {
  const wrappers: string[] = [];
  const table = importTable((entry) => {
    const name = componentFunction(entry);
    const [declaration = "", result = "", list = ""] =
      new RegExp(`^(\\w+) ${name}\\((.*)\\);`, "m").exec(systemHeader) ?? [];
    if (!/\b(double|float)\b/.test(declaration)) return name;
    wrappers.push(wrapper(name, result, list.match(/\w+(?= \w)/g) ?? []));
    return `${name}_with_bits`;
  });
  return wrappers.join("") + table;
}

/** Returns the C function that answers an import of an app in a component. */
export function componentFunction(entry: AbiEntry): string {
  const isOwn = ["tardi_host_call", "tardi_host_listen", "tardi_log", "tardi_pin_claim"].includes(entry.name);
  return isOwn ? entry.name.replace("tardi", "component") : entry.function;
}

function wrapper(name: string, result: string, types: readonly string[]): string {
  const bitsOf = (type: string) => BITS[type] ?? type;
  const cast = (from: string, to: string, value: string) =>
    from === to ? value : `(union { ${from} from; ${to} to; }){${value}}.to`;
  const parameters = types.map((type, index) => `${bitsOf(type)} p${index}`).join(", ") || "void";
  const call = `${name}(${types.map((type, index) => cast(bitsOf(type), type, `p${index}`)).join(", ")})`;
  const body = result === "void" ? call : `return ${cast(result, bitsOf(result), call)}`;
  return `static ${bitsOf(result)} ${name}_with_bits(${parameters}) {\n  ${body};\n}\n`;
}
