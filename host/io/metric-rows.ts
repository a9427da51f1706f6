/** How a metric is declared. Names follow https://prometheus.io/docs/practices/naming/. */

export type MetricKind = "counter" | "gauge" | "duration" | "summary";

export interface MetricRow {
  readonly name: string;
  readonly kind: MetricKind;
  readonly help: string;
  /** Label names. Their values must come from small fixed sets. */
  readonly labels: readonly string[];
}

export const counter = (name: string, help: string, labels: readonly string[] = []): MetricRow => ({
  name,
  kind: "counter",
  help,
  labels,
});

export const gauge = (name: string, help: string, labels: readonly string[] = []): MetricRow => ({
  name,
  kind: "gauge",
  help,
  labels,
});

export const duration = (name: string, help: string, labels: readonly string[] = []): MetricRow => ({
  name,
  kind: "duration",
  help,
  labels,
});
