/** Keeps and undoes the correction that belongs to an import of amounts (consumption/imported-amounts.ts). */
import type { Correction, ImportedAmounts } from "../../../model/service/consumption.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { isNews } from "../consumption/imported-amounts.ts";
import { storeCorrection } from "../consumption/store-correction.ts";

const BY = "import";

interface SeriesImport {
  readonly device: string;
  readonly metric: string;
  readonly importId?: string | undefined;
}

/** An import that is repeated after an interruption adds to what it has noted, which may be nothing new. */
export async function noteAmounts(
  host: GatewayHost,
  request: SeriesImport,
  amounts: ImportedAmounts,
): Promise<void> {
  const { device, metric, importId } = request;
  // A node that does not know the kind excludes the correction's span, so that has no reading.
  const timeMs = (amounts.covered[0]?.fromMs ?? 0) + 1;
  const correction: Correction = {
    id: host.random.u32().toString(16).padStart(8, "0"),
    metric,
    kind: "imported",
    timeMs,
    fromMs: timeMs,
    toMs: timeMs,
    ...(importId !== undefined && { importId }),
    amounts,
    by: BY,
    madeMs: Math.floor(host.clock.wallMs()),
  };
  if (isNews(standingOf(host, request), correction)) await storeCorrection(host, device, correction);
}

export async function undoAmounts(host: GatewayHost, request: Required<SeriesImport>): Promise<void> {
  const undone = { by: BY, timeMs: Math.floor(host.clock.wallMs()) };
  for (const one of standingOf(host, request))
    if (one.importId === request.importId) await storeCorrection(host, request.device, { ...one, undone });
}

function standingOf(host: GatewayHost, { device, metric }: SeriesImport): readonly Correction[] {
  return host.row(device)?.corrections?.filter((one) => one.metric === metric && !one.undone) ?? [];
}
