// @needs prometheus
/** Each alert of docs/deploy/prometheus-rules.yaml fires for its fault, alone, and not without it. */
import { mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { METRICS } from "../../host/observe/metric-table.ts";
import { ROOT, run } from "../support/processes.ts";

const RULES = join(ROOT, "docs/deploy/prometheus-rules.yaml");
/** A series: its first value and what each minute adds, when well and with the fault. */
const FAULTS: Record<string, readonly (readonly [series: string, well: string, sick?: string])[]> = {
  GatewayDown: [['up{job="tardigrade"}', "1+0", "0+0"]],
  GatewayNotReady: [["ready", "1+0", "0+0"]],
  GatewayRestarting: [["process_start_time_seconds", "5+0", "5+60"]],
  GatewaySaturated: [["process_event_loop_utilization_ratio", "0.8+0", "0.95+0"]],
  DiskFillingUp: [
    ["data_free_bytes", "1000+0", "1000-1"],
    ["data_size_bytes", "10000+0"],
  ],
  DiskSlow: [
    ['log_sync_seconds_bucket{le="1"}', "0+100", "0+90"],
    ['log_sync_seconds_bucket{le="10"}', "0+100"],
    ['log_sync_seconds_bucket{le="+Inf"}', "0+100"],
  ],
  DevicesOffline: [
    ['group_devices_online{group="a"}', "9+0", "7+0"],
    ['group_devices{group="a"}', "10+0"],
  ],
  ReadingsDropped: [["dropped_readings_total", "7+0", "7+1"]],
  SerialLineNoisy: [["serial_frames_damaged_total", "0+1", "0+10"]],
  ForwardingStalled: [
    ["forwarded_total", "5+1", "5+0"],
    ["forwarder_backlog_bytes", "100+0"],
  ],
  CopyBehind: [["copy_backlog_bytes", "1000+0", "20000000+0"]],
  HttpFailing: [
    ['http_requests_total{status="500"}', "0+1", "0+10"],
    ['http_requests_total{status="200"}', "0+90"],
  ],
  CertificateEnding: [["certificate_expiry_time_seconds", "2000000+0", "1000000+0"]],
};

test("promtool test rules", async () => {
  const alerts: string[] = parse(readFileSync(RULES, "utf8")).groups[0].rules.flatMap(
    ({ alert }: { alert?: string }) => alert ?? [],
  );
  const tests = alerts.flatMap((alert) =>
    [false, true].map((isSick) => ({
      interval: "1m",
      input_series: FAULTS[alert.replace("Tardigrade", "")]?.map(([series, well, sick = well]) => ({
        series: series.startsWith("up") ? series : `tardigrade_${series}`,
        values: `${isSick ? sick : well}x40`,
      })),
      promql_expr_test: [
        {
          expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
          eval_time: "35m",
          exp_samples: isSick ? [{ labels: `{alertname="${alert}"}`, value: 1 }] : [],
        },
      ],
    })),
  );
  using folder = mkdtempDisposableSync(join(tmpdir(), "tardigrade-rules-"));
  writeFileSync(join(folder.path, "tests.yaml"), stringify({ rule_files: [RULES], tests }));
  const { code, stdout, stderr } = await run("promtool", ["test", "rules", join(folder.path, "tests.yaml")]);
  expect([code, tests.length], stdout + stderr).toEqual([0, 2 * Object.keys(FAULTS).length]);
});

test("they name metrics that exist", () => {
  const named = readFileSync(RULES, "utf8").match(/(?<!:)tardigrade_\w+/g) ?? [];
  expect(METRICS.map(({ name }) => name)).toEqual(
    expect.arrayContaining(named.map((name) => name.replace(/_bucket$/, ""))),
  );
});
