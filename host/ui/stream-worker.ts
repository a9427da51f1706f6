/** Shared worker that holds the event stream for all tabs, and the newest events for later ones. */
import { listen } from "./source.ts";

export type ToWorker = { readonly join: string } | "leave";
export type FromWorker = readonly string[] | "open" | "lost" | "closed";

const KEPT = 3000;

const tabs = new Set<MessagePort>();
const kept: string[] = [];
let close: (() => void) | undefined;
let isOpen = false;

function postToAll(message: FromWorker): void {
  for (const tab of tabs) tab.postMessage(message);
}

function end(): void {
  close?.();
  close = undefined;
  isOpen = false;
  kept.length = 0;
}

function begin(url: string): void {
  close = listen(url, {
    open: () => {
      isOpen = true;
      postToAll("open");
    },
    message: (data) => {
      kept.push(data);
      if (kept.length > KEPT) kept.splice(0, kept.length - KEPT);
      postToAll([data]);
    },
    lost: () => {
      isOpen = false;
      postToAll("lost");
    },
    closed: () => {
      const closing = [...tabs];
      // Each asks again who it is, and joins a new stream if it may.
      tabs.clear();
      end();
      for (const tab of closing) tab.postMessage("closed" satisfies FromWorker);
    },
  });
}

addEventListener("connect", (event) => {
  const [tab] = (event as MessageEvent).ports as [MessagePort];
  tab.onmessage = ({ data }: MessageEvent<ToWorker>) => {
    if (data === "leave") {
      tabs.delete(tab);
      if (tabs.size === 0) end();
      return;
    }
    tabs.add(tab);
    if (close === undefined) begin(data.join);
    else if (isOpen) tab.postMessage("open" satisfies FromWorker);
    if (kept.length > 0) tab.postMessage([...kept] satisfies FromWorker);
  };
});
