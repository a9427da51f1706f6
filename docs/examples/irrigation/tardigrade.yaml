# All three nodes have this file.
site: garden
timeZone: Europe/Berlin

store: { segmentMb: 1, retentionMb: 16 }

meanings:
  - { app: soil, metric: battery, class: battery }

alerts:
  receivers:
    - { name: gardener, type: webhook, urlEnv: GARDENER_HOOK, repeatMinutes: 30 }
  rules:
    - { name: no moisture reading, tag: soil, metric: moisture, staleSeconds: 4500 }
    - name: dry run
      device: pump
      when: running && flow < 5
      forSeconds: 240
      advice: Check the well, the filter and the valves.
    - name: water is running
      device: pump
      metric: flow
      above: 5
      forSeconds: 2100
      severity: critical
      advice: Close the main tap, and look for a burst pipe.

# A watchdog such as healthchecks.io tells you when these calls stop, as in a power cut.
heartbeat: { urlEnv: HEARTBEAT_URL }

# Each bed has its own hour, because both share the pump. If two runs overlap, it stops at the later end.
automations:
  - name: water-bed-1
    at: ["05:00", "19:00"]
    onlyIf: device("soil-1").moisture < 30
    steps:
      - { device: valve-1, set: { open: true } }
      - { device: pump, set: { running: true } }
      - waitSeconds: 1200
      - { device: pump, set: { running: false } }
      - { device: valve-1, set: { open: false } }
  - name: water-bed-2
    at: ["06:00", "20:00"]
    onlyIf: device("soil-2").moisture < 30
    steps:
      - { device: valve-2, set: { open: true } }
      - { device: pump, set: { running: true } }
      - waitSeconds: 1200
      - { device: pump, set: { running: false } }
      - { device: valve-2, set: { open: false } }

devices:
  - { id: soil-1, label: Soil of bed 1, tags: [soil] }
  - { id: soil-2, label: Soil of bed 2, tags: [soil] }
  - { id: valve-1, label: Valve of bed 1, tags: [valve] }
  - { id: valve-2, label: Valve of bed 2, tags: [valve] }
  - { id: pump, label: Well pump }

dashboards:
  - id: garden
    title: Garden
    tiles:
      - { kind: chart, device: soil-1, name: moisture }
      - { kind: value, device: soil-1, name: battery }
      - { kind: control, device: valve-1, name: open }
      - { kind: chart, device: soil-2, name: moisture }
      - { kind: value, device: soil-2, name: battery }
      - { kind: control, device: valve-2, name: open }
      - { kind: control, device: pump, name: running }
      - { kind: consumption, device: pump, name: water }
