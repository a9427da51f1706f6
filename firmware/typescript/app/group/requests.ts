/** The queue of this board's requests to its group, of which one is open at a time. firmware/sdk/group/budget.ts has their cost. */
import * as sdk from "tardigrade/firmware";
import { openRequest, spentChanges } from "../../library/primitives";
import { newPromise, type PromiseObject, resolvePromise } from "../../library/promise.ts";
import { addDependent, HAS_REQUEST, has } from "./summary.ts";

/** As in firmware/sdk/group/values.ts. */
const NONE = 0;
export const READ = 1;
export const SET = 2;

/** A board may be so many changes ahead of its share. */
export const BURST = 50;
/** The app's own calls cannot use up what people's changes and overdue totals need. */
export const BURST_WITH_RESERVE = 60;

/** It outlasts a takeover. */
const TIMEOUT_MS = 15_000;
/** A further request fails, and is reported as QUEUE_FULL. The totals may add one to these. */
const REQUESTS_MAX = 8;

/** A request that stays in the queue after its timeout. */
export interface Lasting {
  /** Makes it the open request. Returns false if nothing is left to do. */
  open(): boolean;
  done(): void;
}

interface Request {
  readonly kind: number;
  readonly digest: number;
  readonly value: number;
  readonly ended: PromiseObject;
  readonly lasting: Lasting | undefined;
  timer: number;
  next: Request | undefined;
}

export class Requests {
  private first: Request | undefined = undefined;
  private count = 0;

  constructor() {
    addDependent(this);
  }

  /** Returns whether a request can be made now. A change names the burst that it may use. A refusal is reported under `name`. */
  admits(name: string, burst?: number): boolean {
    const isSpent = burst !== undefined && spentChanges() >= burst;
    if (!isSpent && this.count < REQUESTS_MAX) return true;
    sdk.reportError(isSpent ? sdk.STORAGE_WEAR : sdk.QUEUE_FULL, name, 0, sdk.WARNING);
    return false;
  }

  /** Gives whether a majority has confirmed the request in time. */
  send(kind: number, digest: number, value: number, lasting?: Lasting): Promise<boolean> {
    const request: Request = { kind, digest, value, lasting, ended: newPromise(), timer: 0, next: undefined };
    request.timer = setTimeout(() => this.expire(request), TIMEOUT_MS);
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
    if (first !== undefined && !has(HAS_REQUEST)) this.confirm(first);
  }

  announce(): void {}

  private confirm(request: Request): void {
    clearTimeout(request.timer);
    resolvePromise(request.ended, true);
    this.remove(request);
    request.lasting?.done();
  }

  private expire(request: Request): void {
    resolvePromise(request.ended, false);
    if (request.lasting === undefined) this.remove(request);
  }

  private remove(request: Request): void {
    this.count = (this.count - 1) | 0;
    for (let one = this.first; one !== undefined; one = one.next)
      if (one.next === request) one.next = request.next;
    if (this.first === request) this.open(request.next);
  }

  private open(request: Request | undefined): void {
    this.first = request;
    if (request?.lasting === undefined)
      openRequest(request?.kind ?? NONE, request?.digest ?? 0, request?.value ?? 0);
    else if (!request.lasting.open()) this.confirm(request);
  }
}
