/** Checks that the WIT description of the firmware agrees with the AssemblyScript declarations. */
import { componentEmbed } from "@bytecodealliance/jco-transpile/wasm-tools";
import { describe, expect, test } from "vitest";
import { LIMITS } from "../../protocols/table.ts";
import { read } from "../support/documents.ts";

describe("protocols/wit/firmware.wit", () => {
  const wit = read("protocols/wit/firmware.wit");
  const INTERFACE = /interface ([a-z]+) \{\n([\s\S]*?)^\}/gm;
  const interfaces = new Map([...wit.matchAll(INTERFACE)].map(([, name, body]) => [name, body as string]));
  /** name(types): result, as core WebAssembly has them. */
  const functionsOf = (name: string, prefix = "") =>
    [...(interfaces.get(name) ?? "").matchAll(/^ {2}([a-z0-9-]+): func\((.*)\)(?: -> ([a-z0-9-]+))?;/gm)]
      .map(([, id, parameters, result]) => {
        const types = [...(parameters as string).matchAll(/: ([a-z0-9-]+)/g)].map(([, type]) => coreOf(type));
        return `${prefix}${(id as string).replaceAll("-", "_")}(${types}): ${coreOf(result)}`;
      })
      .sort();
  const coreOf = (type: string | undefined) =>
    type === undefined ? "void" : /64$/.test(type) ? (type.startsWith("f") ? "f64" : "i64") : "i32";
  const declared = (path: string, pattern: RegExp, only?: readonly string[]) =>
    [...read(path).matchAll(pattern)]
      .filter(([, id]) => only === undefined || only.includes(id as string))
      .map(([, id, parameters, result]) => {
        const types = [...(parameters as string).matchAll(/: ([a-z0-9]+)/g)].map(([, type]) => coreOf(type));
        return `${id}(${types}): ${result === "void" ? "void" : coreOf(result)}`;
      })
      .sort();
  const FUNCTION = /export (?:declare )?function (\w+)\(([^)]*)\): (\w+)/g;

  test.each(["firmware", "app"])("is WIT with a world %s", async (world) => {
    const binary = new Uint8Array([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0]);
    await expect(componentEmbed({ binary, witSource: wit, world })).resolves.toBeInstanceOf(Uint8Array);
  });
  test("hal is what the system imports", () => {
    expect(functionsOf("hal", "hal_")).toEqual(declared("firmware/system/hal.ts", FUNCTION));
  });
  test("tardi is what an app imports", () => {
    expect(functionsOf("tardi")).toEqual(declared("firmware/sdk/tardi.ts", FUNCTION));
  });
  test("base is what the system exports to its port", () => {
    const passedOn = ["clock", "sleep", "outbox"]
      .flatMap((name) => declared(`firmware/system/${name}.ts`, FUNCTION))
      .filter((one) => /^(clock.ms|link.connecting|retained.compact)\(/.test(one));
    expect(functionsOf("base")).toEqual(
      [...declared("firmware/system/index.ts", FUNCTION), ...passedOn].sort(),
    );
  });
  test("callbacks hold what the toolchain exports", () => {
    const added = declared("firmware/sdk/dispatch.ts", FUNCTION);
    expect(functionsOf("callbacks")).toEqual([...added, "setup(): void", "start(): void"].sort());
  });
  test("states the receive buffer's size", () => {
    expect(wit).toContain(LIMITS.MESSAGE_BYTES_MAX.toLocaleString("en-US"));
  });
});
