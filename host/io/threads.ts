/** Worker threads and structured clone, as host/concurrency needs them. */
import { AsyncLocalStorage } from "node:async_hooks";
import { availableParallelism } from "node:os";
import { pathToFileURL } from "node:url";
import { deserialize, serialize } from "node:v8";
import {
  MessageChannel,
  type MessagePort,
  receiveMessageOnPort,
  threadId,
  Worker,
  workerData,
} from "node:worker_threads";

/** This thread's `worker.threadId`; 0 for the main one. */
export const THREAD_ID: number = threadId;

export interface ThreadPort {
  /** Throws for what cannot be cloned. */
  post(message: unknown, transfer?: readonly ArrayBuffer[]): void;
}

export interface Thread extends ThreadPort {
  /** Hands over now all that the thread has posted so far. */
  drain(): void;
  /** Whether it keeps the process alive; at first it does not. */
  keepAlive(isKept: boolean): void;
  end(): Promise<void>;
}

export interface ThreadOptions<Message> {
  readonly data: unknown;
  onMessage(message: Message): void;
  /** After its last message. */
  onExit(cause: unknown): void;
}

export function startThread<Message>(file: URL, { data, onMessage, onExit }: ThreadOptions<Message>): Thread {
  // A port of its own leaves parentPort to the user's code, and can be read without waiting.
  const { port1: port, port2 } = new MessageChannel();
  // Started from a file, a thread fails in a process that was given --input-type.
  const worker = new Worker(`import(${JSON.stringify(file.href)})`, {
    eval: true,
    workerData: { data, port: port2 },
    transferList: [port2],
  });
  let failure: unknown;
  let isEnding = false;
  const drain = (): void => {
    for (let got = receiveMessageOnPort(port); got; got = receiveMessageOnPort(port)) onMessage(got.message);
  };
  port.on("message", onMessage).unref();
  worker.on("error", (error) => {
    failure = error;
  });
  worker.once("exit", (code) => {
    drain();
    port.close();
    onExit(failure ?? new Error(`The thread exited with code ${code}.`));
  });
  worker.unref();
  return {
    post: (message, transfer = []) => port.postMessage(message, [...transfer]),
    drain,
    keepAlive: (isKept) => (isKept || isEnding ? worker.ref() : worker.unref()),
    end: async () => {
      isEnding = true;
      await worker.terminate();
    },
  };
}

/** Within a thread of startThread(): the other end. */
export function parentThread<Data, Message>(): ThreadPort & {
  readonly data: Data;
  listen(listener: (message: Message) => void): void;
} {
  const { data, port } = workerData as { data: Data; port: MessagePort };
  return {
    data,
    post: (message, transfer = []) => port.postMessage(message, [...transfer]),
    listen: (listener) => void port.on("message", listener),
  };
}

export function coreCount(): number {
  return availableParallelism();
}

/** A URL or a path, as another thread can import it. */
export function moduleUrl(module: string | { readonly href: string }): string {
  if (typeof module !== "string") return module.href;
  return /^(file|data):/.test(module) ? module : pathToFileURL(module).href;
}

/** Calls when timers and I/O have had their turn. */
export function afterEvents(call: () => void): void {
  setImmediate(call);
}

/** Makes the process end with a failure whenever it ends, unless it has chosen a status of its own. */
export function setFailureStatus(): void {
  process.exitCode ??= 1;
}

/** Creates a variable whose value follows the calls and awaits that began within `run`. */
export function asyncVariable<Value>(): Pick<AsyncLocalStorage<Value>, "run" | "getStore"> {
  return new AsyncLocalStorage<Value>();
}

export function cloneToBytes(value: unknown): Uint8Array {
  return serialize(value);
}

export function cloneFromBytes(bytes: Uint8Array): unknown {
  return deserialize(bytes);
}
