/** Histograms that a device reported, as quantiles. A device without any has no such part. */
import type { HistogramView } from "../../../model/service/devices.ts";
import { useAnswer } from "../../answer.ts";
import { Figure } from "../../components/parts.tsx";
import { countText, numberText, valueText } from "../../format.ts";

export function Histograms({ id }: { readonly id: string }) {
  const { answer } = useAnswer<{ histograms: readonly HistogramView[] }>(`api/devices/${id}/histograms`);
  const histograms = answer?.histograms ?? [];
  if (histograms.length === 0) return null;
  return (
    <section aria-labelledby="histograms">
      <h2 id="histograms">Distributions</h2>
      {histograms.map(({ metric, unit, p50, p90, p99, max, count, perSecond }) => (
        <dl key={metric} class="summary">
          <Figure label="Metric" value={metric} />
          {Object.entries({ Median: p50, "90 %": p90, "99 %": p99, Highest: max }).map(([label, value]) => (
            <Figure key={label} label={label} value={valueText(value, unit)} />
          ))}
          <Figure label="Values" value={countText(count)} />
          <Figure label="A second" value={numberText(perSecond)} />
        </dl>
      ))}
    </section>
  );
}
