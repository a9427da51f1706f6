/** Writes an app's typed functions and events as C. firmware/component/calls.c reads the table. */
import { HOST_NUMBERS, type HostEntry, type HostTypes, typesCode } from "../../../protocols/host-contract.ts";

type Typed = Required<HostEntry>;

/** Words that TypeScript allows as a parameter's name, and that C, C++ or our own parameters have taken. */
const TAKEN =
  /^(and|asm|auto|bool|char|double|extern|float|friend|from|goto|inline|int|length|long|namespace|not|operator|or|register|restrict|short|signed|sizeof|struct|template|typedef|union|unsigned|using|virtual|volatile|xor)$/;
const FIELDS = ["given->a", "given->b", "given->c"];

/** Returns src/contract.h, and include/tardigrade-host.h if the app has declared types. */
export function contractFiles(entries: readonly HostEntry[] = []): (readonly [string, string])[] {
  const typed = entries.filter(isTyped);
  const table = ["src/contract.h", tableOf(typed)] as const;
  return typed.length === 0 ? [table] : [table, ["include/tardigrade-host.h", headerOf(typed)]];
}

/** Returns the functions of the sample program, which print their calls and return 0. */
export function sampleFunctions(entries: readonly HostEntry[] = []): string {
  const functions = entries.filter(isTyped).filter(({ kind }) => kind === "function");
  const bodies = functions.map((entry) => {
    const { bytes, parameters, result } = entry.types;
    const values = parameters.map(({ name }, index) => `, (double)${nameInC(name, index)}`).join("");
    const unused = bytes === undefined ? "" : `  (void)${nameInC(bytes, 3)}, (void)length;\n`;
    const print = `  printf("${entry.name}(${parameters.map(() => "%g").join(", ")})\\n"${values});\n`;
    return `${headOf(entry)} {\n${unused}${print}${result ? "  return 0;\n" : ""}}\n`;
  });
  const include = functions.length === 0 ? "" : '#include "tardigrade-host.h"\n';
  return `/** What the app has declared with hostFunction(). */\n${include}${bodies.join("")}`;
}

function isTyped(entry: HostEntry): entry is Typed {
  return entry.types !== undefined;
}

function headerOf(entries: readonly Typed[]): string {
  const section = (kind: Typed["kind"], comment: string, write: (entry: Typed) => string): string => {
    const lines = entries.filter((entry) => entry.kind === kind).map(write);
    return lines.length === 0 ? "" : `/* ${comment} */\n\n${lines.join("")}\n`;
  };
  return `/** What the app has declared with hostFunction() and hostEvent(). */
#pragma once
#include "tardigrade.h"

#ifdef __cplusplus
extern "C" {
#endif

${section("function", "Your program defines these. They run in Tardigrade's task, and must return well within a second.", (entry) => `${headOf(entry)};\n`)}${section("event", "Any task or interrupt may call these. They return what tardi_post() does.", postOf)}#ifdef __cplusplus
}
#endif
`;
}

function nameInC(name: string, index: number): string {
  if (!/^[A-Za-z]\w*$/.test(name)) return `value${index}`;
  return TAKEN.test(name) ? `${name}_` : name;
}
function parametersOf({ parameters }: HostTypes): string[] {
  return parameters.map(({ name, type }, index) => `${HOST_NUMBERS[type].c} ${nameInC(name, index)}`);
}

function headOf({ name, types }: Typed): string {
  const bytes = types.bytes === undefined ? [] : [`uint8_t* ${nameInC(types.bytes, 3)}`, "uint32_t length"];
  const result = types.result ? HOST_NUMBERS[types.result].c : "void";
  return `${result} host_${name}(${[...bytes, ...parametersOf(types)].join(", ") || "void"})`;
}

function postOf({ name, types }: Typed): string {
  const numbers = FIELDS.map((_, index) => {
    const parameter = types.parameters[index];
    return parameter ? `(double)${nameInC(parameter.name, index)}` : "0";
  });
  return `static inline int host_${name}(${["tardi_context_t from", ...parametersOf(types)].join(", ")}) {
  return tardi_post(from, "${name}", ${numbers.join(", ")});
}\n`;
}

function tableOf(entries: readonly Typed[]): string {
  const rows = entries.map(({ kind, name, types }) => {
    const functions = kind === "event" ? "0, 0" : `call_${name}, accepts_${name}`;
    return `  {"${name}", ${functions}, ${typesCode(types)}},\n`;
  });
  return `#pragma once
#include "../include/${entries.length === 0 ? "tardigrade.h" : "tardigrade-host.h"}"

/** An event has no function. */
struct host_entry {
  const char* name;
  double (*function)(const tardi_arguments_t* given);
  bool (*accepts)(const tardi_arguments_t* given);
  uint16_t types;
};
${entries
  .filter(({ kind }) => kind === "function")
  .map(wrappersOf)
  .join("")}
static const struct host_entry contract[] = {
${rows.join("")}  {0, 0, 0, 0},
};
`;
}

/** C leaves it undefined what becomes of a number outside an integer's range, so that is checked before the cast. */
function wrappersOf({ name, types }: Typed): string {
  const casts = types.parameters.map(({ type }, index) => `(${HOST_NUMBERS[type].c})${FIELDS[index]}`);
  const checks = types.parameters.flatMap(({ type }, index) => {
    const { range } = HOST_NUMBERS[type];
    const field = FIELDS[index];
    return range
      ? [`${field} >= ${range[0]}ll`, `${field} <= ${range[1]}ll`, `${field} == ${casts[index]}`]
      : [];
  });
  const call = `host_${name}(${[...(types.bytes === undefined ? [] : ["given->bytes", "given->length"]), ...casts].join(", ")})`;
  return `
static bool accepts_${name}(const tardi_arguments_t* given) {
  return ${checks.join(" && ") || "true"};
}
static double call_${name}(const tardi_arguments_t* given) {
  return ${types.result ? call : `${call}, 0`};
}
`;
}
