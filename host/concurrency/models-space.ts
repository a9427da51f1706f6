/** Shared memory under the build of assembly/lockfree/models.ts, whose sources say what each export does. */
import { readModelsBytes } from "../core/models-bytes.ts";
import { Space } from "./space.ts";

export interface ModelsExports {
  schedulerBytes(threads: number, slots: number): number;
  schedulerInit(at: number, threads: number, slots: number): void;
  taskSubmit(at: number, slot: number, priority: number, parent: number): void;
  taskTake(at: number, thread: number): number;
  taskFinish(at: number, slot: number): void;
  taskRelease(at: number, slot: number): void;
  taskState(at: number, slot: number): number;
  taskUses(at: number, slot: number): number;
  taskPriority(at: number, slot: number): number;
  taskCancel(at: number, slot: number): void;
  taskIsCancelled(at: number, slot: number): number;
  taskReport(at: number, slot: number, progress: number): void;
  taskProgress(at: number, slot: number): number;
  schedulerFindNews(at: number, thread: number, word: number): number;
  schedulerTakeNews(at: number, thread: number, word: number): number;
  schedulerHasWork(at: number): number;
  schedulerRecover(at: number, dead: number): void;

  stmBytes(cells: number, writesMax: number): number;
  stmInit(at: number, cells: number, writesMax: number): void;
  stmSnapshot(at: number): number;
  stmRead(at: number, cell: number, snapshot: number): number;
  stmTakeLog(at: number, thread: number, count: number): number;
  stmLog(at: number, log: number, index: number, cell: number, value: number): void;
  stmCommit(at: number, log: number, snapshot: number): number;
  stmAbandon(at: number, thread: number): void;
  stmTicket(at: number): number;
  stmServing(at: number): number;
  stmIsReserved(at: number): number;
  stmEndTurn(at: number, ticket: number): void;
}

let sizing: Space | undefined;

export function modelsSpace(bytesOf: (raw: ModelsExports) => number): Space {
  sizing ??= Space.create(new WebAssembly.Module(readModelsBytes()), 1);
  return Space.create(sizing.module, bytesOf(exportsOf(sizing)));
}

export function exportsOf(space: Space): ModelsExports {
  return space.raw as unknown as ModelsExports;
}
