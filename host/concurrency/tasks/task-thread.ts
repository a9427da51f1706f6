/** Where a thread of a task pool begins. */
import { parentThread } from "../../io/threads.ts";
import type { ToWorker, WorkerData } from "./parcels.ts";
import { Runner } from "./runner.ts";

const parent = parentThread<WorkerData, ToWorker>();
const runner = new Runner(parent.data, parent, await import(parent.data.module));
parent.listen((message) => runner.receive(message));
await runner.work();
