/** The table behind docs/status.md. It is maintained by hand, and `npm run check` checks its paths. */

import type { Feature } from "./feature.ts";
import { FIRMWARE_FEATURES } from "./firmware-features.ts";
import { LIBRARY_FEATURES } from "./library-features.ts";

export const FEATURES: Readonly<Record<string, readonly Feature[]>> = {
  "Firmware and boards": FIRMWARE_FEATURES,
  "Devices and data": [
    {
      name: "Storing and forwarding without loss or duplicates, across crashes and failover",
      limits:
        "A board drops its oldest messages when its backlog is full, and an alert names their count and period. A site [without replicated logs](guides/replicated-store.md) can store a few readings twice during a failover.",
      tests: [
        "host/gateway/data/no-loss.test.ts",
        "host/store/log-crash.test.ts",
        "host/gateway/services/forwarding/forwarder-exactly-once.test.ts",
        "peers/forwarder-mosquitto.test.ts",
        "host/gateway/site/copies.test.ts",
        "host/gateway/site/catch-up.test.ts",
      ],
    },
    {
      name: "A fleet server for many sites",
      limits: "Its receivers are set only in its file, and no site can take a former name of another.",
      tests: [
        "peers/fleet.test.ts",
        "peers/fleet-office.test.ts",
        "peers/fleet-kills.test.ts",
        "host/fleet/users.test.ts",
        "host/fleet/identity.test.ts",
        "host/fleet/administration.test.ts",
        "page/fleet.test.ts",
      ],
    },
    {
      name: "Reports by day, week or month, at a gateway and across sites",
      limits: "Where single readings have expired, some figures are estimates.",
      tests: [
        "host/gateway/services/reports/figures.test.ts",
        "peers/fleet-reports.test.ts",
        "page/fleet-leak.test.ts",
      ],
    },
    {
      name: "States with a history, and consumption with corrections",
      limits: "A board without a backlog keeps no changes of states while it is offline.",
      tests: ["firmware/system/declared-states.test.ts", "host/gateway/services/consumption-truth.test.ts"],
    },
    {
      name: "Importing, joining and deleting history",
      limits: "Only metrics can be changed, and not from the dashboard.",
      tests: [
        "host/gateway/services/history-edits.test.ts",
        "host/cli/history-import.test.ts",
        "host/client/import/evidence.test.ts",
      ],
    },
    {
      name: "Computed values, conditions over several values, and automations",
      limits: "In a site, no run starts without a majority. A run has no loops.",
      tests: [
        "host/gateway/control/automations/sites.test.ts",
        "host/gateway/control/automations/failover.test.ts",
        "page/automations.test.ts",
      ],
    },
    {
      name: "One arbiter for each output, with interlocks, overrides, followed conditions and timed decisions",
      limits:
        "Only Tardigrade boards say when they were changed. Timers of Tasmota and Shelly ran only on models.",
      tests: [
        "host/gateway/control/outputs/guarantees.test.ts",
        "host/gateway/control/outputs/seeds.test.ts",
        "firmware/switch/with-gateway.test.ts",
      ],
    },
    {
      name: "Simulation of your own site, with its apps, devices and faults",
      limits:
        "TLS, enrolment, Firmata and [some other settings](guides/simulate-a-site.md#what-is-real) are not simulated.",
      tests: ["host/simulation/tools/public-api.test.ts", "packages/simulation.test.ts"],
    },
    {
      name: "`tardi what-if`, which simulates each single failure of a site",
      limits:
        "Sensors that send wrong values, and two failures at once, are not tried. In a site with several nodes, it does not read what they have learnt of the devices' pauses.",
      tests: ["installations/what-if.test.ts", "installations/what-if-processes.test.ts"],
    },
    {
      name: "Shadows, commands with progress, and device groups",
      limits: "A board can keep four long commands open at a time.",
      tests: [
        "firmware/system/deferred-commands.test.ts",
        "host/gateway/gateway.test.ts",
        "host/gateway/control/commands/late-commands.test.ts",
        "host/gateway/services/groups.test.ts",
      ],
    },
    {
      name: "Firmware rollouts in waves, with automatic rollback",
      tests: ["host/gateway/services/rollouts/rollouts.test.ts", "host/cli/start-demos.test.ts"],
    },
    {
      name: "Hardware revisions in one release, and users' tests of updates",
      tests: ["firmware/updates/revisions.test.ts", "host/simulation/tools/firmware/updates.test.ts"],
    },
    {
      name: "A plan that checks each device before a rollout, and a release that a tag keeps",
      tests: [
        "host/gateway/services/rollouts/plan.test.ts",
        "host/gateway/services/rollouts/catch-up.test.ts",
      ],
    },
    {
      name: "A setting that is applied to all devices of a group or to none",
      tests: ["host/transactions/worlds.test.ts", "host/gateway/services/apply.test.ts"],
    },
    {
      name: "Third-party MQTT devices as members of a site",
      limits: "They were tested with payloads from their manuals and source code, and not with real devices.",
      tests: [
        "host/gateway/devices/plain.test.ts",
        "host/gateway/devices/device-model.test.ts",
        "host/gateway/devices/zigbee-definitions.test.ts",
      ],
    },
    {
      name: "Readings by HTTP, as JSON, forms or InfluxDB's line protocol",
      limits: "They need the embedded broker. Of InfluxDB's clients, only the one for JavaScript was tested.",
      tests: ["host/server/http-readings.test.ts", "packages/secure-gateway.test.ts"],
    },
    {
      name: "Devices that describe themselves through Home Assistant's discovery",
      limits:
        "They were tested with messages in the form that six firmwares write, and not with real devices.",
      tests: ["host/gateway/devices/discovery.test.ts", "host/gateway/devices/announcements.test.ts"],
    },
    {
      name: "Modbus RTU and TCP devices, by register maps",
      limits: "It was tested against pymodbus, and not on a real RS-485 line or with real devices.",
      tests: ["peers/modbus.test.ts", "host/gateway/devices/modbus/polling.test.ts"],
    },
    {
      name: "Arduinos with Firmata as members of a site",
      limits: "1-Wire and I2C sensors are not supported.",
      tests: ["host/gateway/devices/firmata.test.ts", "boards/uno/machine.test.ts"],
    },
    {
      name: "Payload decoders as sandboxed WebAssembly plugins",
      tests: ["host/gateway/devices/plugin.test.ts", "host/io/plugin-worker.test.ts"],
    },
    {
      name: "Device credentials, enrolment and revocation",
      tests: ["host/access/access.test.ts", "firmware/updates/enrolment.test.ts"],
    },
    {
      name: "Provisioning units from a release and a spreadsheet",
      limits:
        "It runs on the gateway's machine. It has met an emulated Pico, and only models of an ESP32 and a Pico W.",
      tests: [
        "host/cli/provision.test.ts",
        "host/develop/provision-units.test.ts",
        "packages/lift-stations.test.ts",
      ],
    },
    {
      name: "A new board takes over the settings and totals of the one that it replaces",
      limits: "A person decides about calibrations.",
      tests: [
        "host/gateway/control/replacements.test.ts",
        "host/gateway/control/outputs/board-units.test.ts",
      ],
    },
    {
      name: "Hybrid logical timestamps on the events of devices and gateways",
      tests: [
        "assembly/hlc-paper.test.ts",
        "host/gateway/data/time/device-stamps.test.ts",
        "firmware/system/stamps.test.ts",
      ],
    },
  ],
  "Operating a gateway": [
    {
      name: "Versioned settings that are validated, changed at run time and rolled back automatically",
      limits: "Most changes restart the gateway inside its process.",
      tests: [
        "host/config/config.test.ts",
        "host/server/settings/edit.test.ts",
        "host/server/settings/keeper.test.ts",
        "host/server/settings/site-settings.test.ts",
      ],
    },
    {
      name: "One file for a site's settings, rules, devices and dashboards, with diff, apply and pull",
      limits: "The commands run on a gateway's machine. A fleet server's dashboards are not in a file.",
      tests: ["host/server/settings/folder.test.ts", "host/io/yaml-rewrite.test.ts"],
    },
    {
      name: "Defaults that adapt to the machine's memory, CPU and storage",
      tests: ["host/io/platform.test.ts"],
    },
    {
      name: "Users and tokens that are limited to the devices with some tags",
      limits:
        "It is a filter, and not a tenant: rules and capacity are shared. An external broker refuses such a user.",
      tests: [
        "host/server/tag-limit.test.ts",
        "host/server/tag-limit-site.test.ts",
        "host/gateway/alerts/two-customers.test.ts",
        "page/customer.test.ts",
      ],
    },
    {
      name: "Authentication, roles, rate limits, alerts and an audit log, for the gateway and for services behind `tardi proxy`",
      limits:
        "The proxy speaks HTTP/2 only to callers, so it cannot carry gRPC. Its alerts need a gateway on the same node.",
      tests: [
        "peers/proxy-http2.test.ts",
        "host/library/proxy/alerts.test.ts",
        "host/library/proxy/audit.test.ts",
        "host/library/proxy/health.test.ts",
        "host/api/security.test.ts",
        "host/api/revocation.test.ts",
        "host/access/access.test.ts",
        "host/library/proxy/proxy.test.ts",
      ],
    },
    {
      name: "Canary releases of HTTP services, and calls between nodes over mutual TLS",
      tests: [
        "peers/proxy-etcd.test.ts",
        "host/gateway/services/rollouts/rollouts.test.ts",
        "host/library/proxy/proxy.test.ts",
        "host/library/proxy/mesh.test.ts",
      ],
    },
    {
      name: "Discovery of nodes and services by mDNS, seed lists, announcements and etcd",
      limits: "mDNS works only over IPv4.",
      tests: [
        "host/library/proxy/mesh.test.ts",
        "host/cli/own-brokers.test.ts",
        "host/cluster/locator.test.ts",
      ],
    },
  ],
  Monitoring: [
    {
      name: "A dashboard with live data, history and alert management",
      tests: ["page/page.test.ts", "page/night.test.ts"],
    },
    {
      name: "Setup, device controls and saved dashboards in the browser",
      limits:
        "Only rules on metrics have a preview. Restoring a backup and joining a site need the command line.",
      tests: [
        "page/first-run.test.ts",
        "host/gateway/services/dashboards.test.ts",
        "host/gateway/devices/accepted.test.ts",
      ],
    },
    {
      name: "Notes, readings by hand, and a report of each period",
      limits:
        "A period's report has states only while single readings are kept. The fleet server stores no notes.",
      tests: ["page/notes.test.ts", "host/gateway/services/notes.test.ts"],
    },
    {
      name: "An editor for rules, with devices and values to pick",
      tests: ["page/automations.test.ts"],
    },
    {
      name: "Cards that repeat for each device of a tag, and wall screens",
      limits: "A related device's line includes its readings from before it was moved.",
      tests: ["page/cards.test.ts", "page/card-devices.test.ts", "page/wall.test.ts"],
    },
    {
      name: "Alerts that are grouped by cause and sent to receivers",
      limits: "Forecasts raise alerts for disks and batteries. Other metrics are forecast on request.",
      tests: [
        "host/cli/drill.test.ts",
        "peers/alert-receivers.test.ts",
        "host/gateway/alerts/same-verdicts.test.ts",
        "host/gateway/alerts/disk-forecast.test.ts",
        "host/gateway/alerts/battery-forecast.test.ts",
      ],
    },
    {
      name: "Health checks for start-up, liveness, readiness and dependencies, with their history",
      tests: ["host/api/gateway-api.test.ts", "host/gateway/services/health.test.ts"],
    },
    {
      name: "Monitoring of memory, stack, CPU, event loop, storage, link, radio signal, battery and temperature",
      limits:
        "The signal strength has been read from a model of an ESP-AT module, and not from a real radio.",
      tests: [
        "host/observe/metrics.test.ts",
        "host/gateway/services/health.test.ts",
        "firmware/native/resources.test.ts",
        "firmware/native/wifi.test.ts",
      ],
    },
    {
      name: "One record of each boot and crash with its callers, the same crash grouped, and releases compared",
      tests: [
        "firmware/crashes/virtual.test.ts",
        "firmware/crashes/pico.test.ts",
        "host/model/crashes.test.ts",
      ],
    },
    {
      name: "A flight recorder on the board, and the exact replay of a crash on a computer",
      tests: [
        "firmware/recorder/pico.test.ts",
        "firmware/recorder/life.test.ts",
        "firmware/recorder/replay.test.ts",
      ],
    },
    {
      name: "Error rates and recent errors, and a crash log that survives a board's reset",
      tests: [
        "assembly/error-monitor.test.ts",
        "firmware/system/crash-loop.test.ts",
        "host/gateway/alerts/device-errors.test.ts",
      ],
    },
    {
      name: "Latency histograms that can be merged across devices",
      tests: [
        "assembly/quantiles.test.ts",
        "host/gateway/data/histograms.test.ts",
        "firmware/sdk/statistics.test.ts",
      ],
    },
    {
      name: "Metrics of utilisation, saturation, errors, rate and duration, for each device, link and endpoint",
      tests: ["peers/service.test.ts", "peers/prometheus-rules.test.ts"],
    },
    {
      name: "A two-way uplink, with presets for AWS IoT Core, Azure and ThingsBoard",
      limits:
        "It has run against mosquitto and NATS. The presets have run only against models of the services.",
      tests: [
        "peers/uplink-login.test.ts",
        "peers/uplink-kills.test.ts",
        "peers/uplink-clouds.test.ts",
        "host/gateway/services/forwarding/connection.test.ts",
        "host/gateway/services/forwarding/live.test.ts",
      ],
    },
    {
      name: "Output to Prometheus, OTLP, MQTT, Home Assistant and Sparkplug B",
      tests: ["host/observe/home-assistant.test.ts", "peers/service.test.ts", "peers/otlp.test.ts"],
    },
    {
      name: "Events, restarts, health, alerts and rollouts on MQTT topics, described in AsyncAPI",
      limits: "A gateway that stops does not publish afterwards what it had not yet published.",
      tests: ["host/gateway/services/event-topics.test.ts", "host/api/asyncapi.test.ts"],
    },
    {
      name: "Structured logs of devices and gateways, linked to traces",
      tests: ["host/observe/logger.test.ts", "peers/otlp.test.ts"],
    },
    {
      name: "OpenTelemetry traces from a board's callback to the upstream broker",
      limits:
        "With an external broker, a third-party device must put its trace context into the JSON payload.",
      tests: [
        "firmware/native/tracing.test.ts",
        "peers/otlp.test.ts",
        "assembly/sampler.test.ts",
        "host/gateway/data/tracing.test.ts",
      ],
    },
    {
      name: "OpenTelemetry spans and metrics for the library's policies, actors, tasks, locks and transactions",
      limits: "Channels carry no trace context, and a transaction that is recovered starts a new trace.",
      tests: ["host/exports/opentelemetry.test.ts"],
    },
    {
      name: "The latency of each step of a message, and the resource that is saturated",
      tests: ["host/gateway/data/tracing.test.ts"],
    },
  ],
  Analysis: [
    {
      name: "Likely causes of an alert, ranked with their evidence",
      tests: ["host/gateway/services/insight.test.ts", "host/cli/drill.test.ts"],
    },
    {
      name: "A live graph of a site's topology, and the call graph of a firmware",
      tests: [
        "host/gateway/services/insight.test.ts",
        "page/insight.test.ts",
        "boards/inspect/inspect.test.ts",
      ],
    },
    {
      name: "Forecasts of metrics and of capacity",
      tests: ["host/insight/methods.test.ts", "host/gateway/services/insight.test.ts"],
    },
    {
      name: "Anomaly detection: EWMA, MAD, CUSUM and seasonal baselines on boards; Isolation Forest and one-class SVM on the gateway",
      limits:
        "The monitor misses [some of the labelled anomalies](benchmarks.md) in public series. Two of its thresholds were chosen with those series in view.",
      tests: ["assembly/nab.test.ts", "host/insight/methods.test.ts", "firmware/native/forest.test.ts"],
    },
    {
      name: "Detection of devices that behave unlike their group",
      tests: ["host/gateway/services/insight.test.ts"],
    },
    {
      name: "Automatic tuning of settings by reversible trials within limits that you set",
      limits: "Of the gateway's own settings, it tunes the two that schedule syncs to disk.",
      tests: ["host/gateway/services/own-tuning.test.ts", "host/gateway/services/insight.test.ts"],
    },
  ],
  ...LIBRARY_FEATURES,
  "Simulation and testing": [
    {
      name: "Firmware tests with simulated sensors, in virtual time, and after each save",
      tests: [
        "boards/image/testing.test.ts",
        "host/simulation/tools/scenario.test.ts",
        "host/cli/test-watch.test.ts",
      ],
    },
    {
      name: "Deterministic simulation of whole sites from one seed, with thousands of boards or emulated processors",
      limits:
        "The micro:bit runs on QEMU in real time, so a seed does not replay it. Its apps can have 3 KB of RAM.",
      tests: [
        "firmware/microbit/gateway.test.ts",
        "firmware/system/virtual-board.test.ts",
        "host/simulation/workloads/site-world.test.ts",
        "boards/image/site-world.test.ts",
      ],
    },
    {
      name: "Fault injection for networks, disks, crashes, CPU starvation and lack of memory",
      tests: ["host/store/log-crash.test.ts", "host/store/log-faults.test.ts", "chaos/site.test.ts"],
    },
    {
      name: "Integration tests with real brokers and processes",
      limits:
        "Windows is tested only under Wine, and 64-bit Arm Linux only under QEMU, both in the hunt. macOS has not been tried.",
      tests: [
        "environments/windows.test.ts",
        "environments/arm.test.ts",
        "host/gateway/gateway.test.ts",
        "host/gateway/brokers.test.ts",
      ],
    },
    {
      name: "Tests that run at least 80 % of each file, in TypeScript and AssemblyScript",
      limits:
        "Only `npm run coverage` checks this, and neither CI nor a release runs that. The C code of the ports is not measured.",
      tests: ["README.md"],
    },
    {
      name: "Benchmarks against other software, and soak tests",
      tests: ["bench/bench.test.ts"],
    },
  ],
};
