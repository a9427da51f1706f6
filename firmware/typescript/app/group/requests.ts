/**
 * The queue of this board's requests to its group, of which one is open at a time.
 *
 * Each change makes every board write about 260 bytes to flash, and at most 520. The system allows 330 KB a day, which the flash
 * survives for ten years. The boards of a group share 576 changes a day equally, so that elections always find room.
 */
import * as sdk from "tardigrade/firmware";
import { openRequest } from "../../library/primitives";
import { newPromise, type PromiseObject, resolvePromise } from "../../library/promise.ts";
import { addDependent, HAS_REQUEST, has } from "./summary.ts";

/** As in firmware/sdk/group/values.ts. */
const NONE = 0;
export const READ = 1;
export const SET = 2;
export const ADD = 3;

/** It outlasts a takeover. */
const TIMEOUT_MS = 15_000;
/** A further request fails, and is reported as QUEUE_FULL. Each total may add one to these. */
const REQUESTS_MAX = 8;
const CHANGE_EVERY_MS = 150_000;
const BURST = 50;

interface Request {
  readonly kind: number;
  readonly digest: number;
  readonly value: number;
  readonly ended: PromiseObject;
  /** An addition stays in the queue after its timeout, and this is called when it is made. */
  readonly onAdded: (() => void) | undefined;
  timer: number;
  next: Request | undefined;
}

export class Requests {
  private first: Request | undefined = undefined;
  private count = 0;
  /** The uptime until which this board has spent its share of the changes. */
  private spentUntilMs = 0;
  private readonly costMs: number;

  constructor(size: number) {
    this.costMs = size * CHANGE_EVERY_MS;
    addDependent(this);
  }

  /** Whether half of the burst is left. Totals leave that half to the settings. */
  get hasSpareChanges(): boolean {
    return this.spentUntilMs - sdk.now() / 1000 < (BURST / 2) * this.costMs;
  }

  /** Returns whether a request can be made now. A refusal is reported under `name`. */
  admits(kind: number, name: string): boolean {
    const isSpent = kind !== READ && this.spentUntilMs - sdk.now() / 1000 > (BURST - 1) * this.costMs;
    if (!isSpent && (kind === ADD || this.count < REQUESTS_MAX)) return true;
    sdk.reportError(isSpent ? sdk.STORAGE_WEAR : sdk.QUEUE_FULL, name, 0, sdk.WARNING);
    return false;
  }

  /** Gives whether a majority has confirmed the request in time. */
  send(kind: number, digest: number, value: number, onAdded?: () => void): Promise<boolean> {
    const request: Request = { kind, digest, value, onAdded, ended: newPromise(), timer: 0, next: undefined };
    request.timer = setTimeout(() => this.expire(request), TIMEOUT_MS);
    if (kind !== READ) this.spentUntilMs = Math.max(this.spentUntilMs, sdk.now() / 1000) + this.costMs;
    this.count = (this.count + 1) | 0;
    let last = this.first;
    while (last?.next !== undefined) last = last.next;
    if (last === undefined) this.open(request);
    else last.next = request;
    // The library's class is the `Promise` of an app, which TypeScript does not know.
    return request.ended as object as Promise<boolean>;
  }

  update(): void {
    const { first } = this;
    if (first === undefined || has(HAS_REQUEST)) return;
    clearTimeout(first.timer);
    first.onAdded?.();
    resolvePromise(first.ended, true);
    this.remove(first);
  }

  announce(): void {}

  private expire(request: Request): void {
    resolvePromise(request.ended, false);
    if (request.kind !== ADD) this.remove(request);
  }

  private remove(request: Request): void {
    this.count = (this.count - 1) | 0;
    for (let one = this.first; one !== undefined; one = one.next)
      if (one.next === request) one.next = request.next;
    if (this.first === request) this.open(request.next);
  }

  private open(request: Request | undefined): void {
    this.first = request;
    openRequest(request?.kind ?? NONE, request?.digest ?? 0, request?.value ?? 0);
  }
}
