/**
 * Turns a tree of calls into a `.cpuprofile`, which is the type Profiler.Profile of the Chrome DevTools
 * Protocol. The format counts whole microseconds, so one microsecond stands for one cycle.
 */
import type { Profiler } from "node:inspector";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { Call } from "../../../../boards/simulators/pico/call-tree.ts";
import { type Declared, isOwn, shortName } from "../../../../boards/toolchain/wasm/source-map.ts";

export interface ProfiledFunction {
  readonly name: string;
  readonly declared?: Declared | undefined;
}

/** Each chain of calls appears once, with the sum of its cycles. The most expensive comes first. */
export function cpuProfileOf(root: Call<ProfiledFunction>): Profiler.Profile {
  const nodes: Profiler.ProfileNode[] = [];
  const samples: number[] = [];
  const timeDeltas: number[] = [];
  const scripts: string[] = [];
  const add = (call: Call<ProfiledFunction>): number => {
    const id = nodes.length + 1;
    const children: number[] = [];
    const { name = call === root ? "(root)" : "(system)", declared } = call.range ?? {};
    const url = declared && isOwn(declared.file) ? pathToFileURL(resolve(declared.file)).href : "";
    if (url !== "" && !scripts.includes(url)) scripts.push(url);
    const callFrame = {
      functionName: spokenName(name),
      scriptId: `${scripts.indexOf(url) + 1}`,
      url,
      lineNumber: declared && url !== "" ? declared.first - 1 : -1,
      columnNumber: url === "" ? -1 : 0,
    };
    // Some viewers share the whole time out by the hits, and others add up the time between samples.
    nodes.push({ id, callFrame, hitCount: call.cycles, children });
    if (call.cycles > 0) {
      samples.push(id, id);
      timeDeltas.push(0, call.cycles);
    }
    const callees = [...call.callees.values()].sort((a, b) => totalOf(b) - totalOf(a));
    children.push(...callees.map(add));
    return id;
  };
  add(root);
  return { nodes, startTime: 0, endTime: totalOf(root), samples, timeDeltas };
}

function totalOf({ cycles, callees }: Call<ProfiledFunction>): number {
  return [...callees.values()].reduce((sum, callee) => sum + totalOf(callee), cycles);
}

function spokenName(name: string): string {
  if (name.includes("~anonymous")) return "(anonymous)";
  return /(^|\/)~start$|^start:/.test(name) ? "(top level)" : shortName(name);
}
