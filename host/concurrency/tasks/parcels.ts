/**
 * Inputs and outputs that do not fit a slot. Nobody knows beforehand which thread will want one, and the
 * thread that made it may be busy or dead by then. So the pool's own thread keeps them, one for each field at
 * most. A parcel is posted before its slot's state says so: who drains all ports afterwards has it.
 */

import { messageOf } from "../../../protocols/error.ts";
import type { Carrier } from "../../core/telemetry.ts";
import type { Handle } from "../space.ts";
import { packThrown, type Thrown } from "../thrown.ts";
import { argument } from "../waiting.ts";

export interface Parcel {
  readonly value?: unknown;
  readonly transfer?: readonly ArrayBuffer[] | undefined;
  readonly thrown?: Thrown;
  /** Beside an input, a trace context that does not fit the field of the task's name. */
  readonly trace?: Carrier | undefined;
}

export interface Parcels {
  put(field: number, parcel: Parcel): void;
  /** Removes it, too. */
  take(field: number, use: (parcel: Parcel) => void): void;
  drop(field: number): void;
}

export type FromWorker =
  | { readonly kind: "ready" | "forked" }
  | { readonly kind: "put"; readonly field: number; readonly parcel: Parcel }
  | { readonly kind: "take" | "drop"; readonly field: number };

export interface ToWorker {
  readonly field: number;
  readonly parcel: Parcel;
}

export interface WorkerData {
  readonly module: string;
  readonly handle: Handle;
  readonly thread: number;
  readonly shared: unknown;
}

/** Posts the parcel, or in its place why that cannot be done. */
export function postParcel(parcel: Parcel, post: (parcel: Parcel) => void): void {
  try {
    post(parcel);
  } catch (cause) {
    post({
      thrown: packThrown(
        argument(`A task's input and result must be values that postMessage can clone: ${messageOf(cause)}`),
      ),
    });
  }
}
