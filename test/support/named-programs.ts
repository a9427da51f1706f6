/**
 * Fails a test file that starts a program without naming it in its line `// @needs`. Otherwise the file would
 * pass in CI, and fail for everybody who lacks the program. Node.js reports only the asynchronous starts of
 * this process, so a run on a machine with Node.js alone is the complete check.
 */
import type { ChildProcess } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { basename } from "node:path";
import { afterAll, expect } from "vitest";
import { readTestFile } from "../../scripts/testing/test-files.ts";
import { ALL_PROGRAMS, PROGRAMS } from "../../scripts/testing/test-programs.ts";
import { WITH_SLOW } from "./slow.ts";

const { PATH } = process.env;
const children: ChildProcess[] = [];

function onStart(message: unknown): void {
  // A test that has changed the PATH starts its own stand-ins.
  if (process.env.PATH === PATH) children.push((message as { process: ChildProcess }).process);
}

// A file names only the programs of its short form.
if (!WITH_SLOW) {
  const { needs } = readTestFile(expect.getState().testPath ?? "");
  subscribe("child_process", onStart);
  afterAll(() => {
    unsubscribe("child_process", onStart);
    const started = children.splice(0).flatMap(({ pid, spawnfile }) => (pid ? basename(spawnfile) : []));
    const unnamed = ALL_PROGRAMS.filter(
      (program) =>
        !needs.includes(program) && PROGRAMS[program].some(({ proof }) => started.includes(basename(proof))),
    );
    expect(unnamed, "programs that this file must add to its line `// @needs`").toEqual([]);
  });
}
