/** Names one metric, state or event of one device. */
import type { Subject } from "../../../model/sample.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";

export interface SeriesName {
  readonly row: DeviceRow;
  readonly subject: Subject;
  /** The name of an event is in lower case. */
  readonly name: string;
}
