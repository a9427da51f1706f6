/** Writes the forms, tables, totals and replacements of apps to the log, and finds them before the rows have them. */
import type { StoredAppData, StoredTable } from "../../../model/app-data/stored.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

export class AppDataStore {
  readonly #host: GatewayHost;
  /** What is in the log, but not yet in the rows. */
  #written: { readonly device: string; readonly offset: number; readonly data: StoredAppData }[] = [];

  constructor(host: GatewayHost) {
    this.#host = host;
  }

  get<Part extends Exclude<keyof StoredAppData, "tables">>(
    device: string,
    part: Part,
  ): StoredAppData[Part] | undefined {
    return this.#dataOf(device).findLast((data) => data[part])?.[part];
  }

  table(device: string, text: string): StoredTable | undefined {
    return this.#dataOf(device).findLast(({ tables = {} }) => Object.hasOwn(tables, text))?.tables?.[text];
  }

  keepTable(device: string, text: string, table: Omit<StoredTable, "atMs">): void {
    this.write(device, { tables: { [text]: { ...table, atMs: this.#host.clock.wallMs() } } });
  }

  /** Returns the record's offset. Throws QUEUE_FULL. */
  write(device: string, data: StoredAppData): number {
    const offset = this.#host.appender.append({ type: "edit", edit: { appData: data } }, { device });
    this.#written.push({ device, offset, data });
    return offset;
  }

  #dataOf(device: string): readonly StoredAppData[] {
    const { projection, row } = this.#host;
    if (this.#written.length > 0)
      this.#written = this.#written.filter(({ offset }) => offset > projection.applied);
    const written = this.#written.flatMap((one) => (one.device === device ? one.data : []));
    return [row(device)?.appData ?? {}, ...written];
  }
}
