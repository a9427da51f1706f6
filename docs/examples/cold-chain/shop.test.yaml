name: a defrost is no alarm, but a warm freezer and a leak are
site: tardigrade.yaml
start: 2026-03-02 02:55
devices:
  freezer-1:
    tags: [freezer]
    commands: [defrost]
    metrics: { temperature: -20, defrosting: 0 }
    states: { doorOpen: false }
  zigbee2mqtt-store-room: { tags: [climate], metrics: { temperature: 20, humidity: 50 } }
  zigbee2mqtt-floor: { metrics: { battery: 90 }, states: { water-leak: false } }
  tasmota-ice-maker: { states: { power: true } }
steps:
  - delay: 6m
  - expect-actions: [freezer-1 defrost]
  - report: { freezer-1: { temperature: -8, defrosting: 1 } }
  - delay: 50m
  - expect-alert: none
  - report: { freezer-1: { defrosting: 0 } }
  - delay: 10m
  - power-cut: 2m
  - delay: 9m
  - expect-alert: too warm
  - report: { zigbee2mqtt-floor: { water-leak: true } }
  - expect-actions: [tasmota-ice-maker set power=false]
