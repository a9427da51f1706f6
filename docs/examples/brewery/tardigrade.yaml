# A brewery's cellar. Take the chiller's address and registers from its own manual.
site: brewery
timeZone: Europe/Berlin

mqtt:
  listeners: [{ port: 8086, protocol: http, tls: false }]

prometheus:
  readings: ["fv-*/*", "*/sg", air/co2]

# Set the hydrometers to specific gravity, and let them report every 15 minutes.
plain:
  rules:
    - family: ispindel # An iSpindel posts all its values at once by HTTP.
      topic: ispindel/{device}
      silentSeconds: 40m
      fields: [{ path: gravity, metric: sg, unit: SG }, { path: battery, metric: voltage, unit: V }]
    - family: ispindel # By MQTT, it has a topic for each value.
      topic: ispindel/{device}/gravity
      fields: [{ metric: sg, unit: SG }]
    - family: tilt
      topic: tiltbridge/{tilt}
      silentSeconds: 40m
      fields: [{ path: Color, as: device }, { path: SG, metric: sg, unit: SG }]

modbus:
  tcp:
    - host: 127.0.0.1
      port: 5022
      devices:
        - { device: chiller, unitId: 1, map: chiller, everyMs: 120000 }
  maps:
    - name: chiller
      numbering: from-0
      table: holding
      registers:
        - { name: glycol, address: 0, type: int16, scale: 0.1, unit: Cel }
        - { name: set-point, address: 1, type: int16, scale: 0.1, unit: Cel, writable: true, min: -6, max: 10 }
        - { name: pump, address: 2, type: bit, bit: 0, writable: true }

variables:
  - { name: og, tag: tank, initial: 1.05, min: 1.01, max: 1.15, step: 0.001, label: Original gravity }

computed:
  # A tank keeps its own history of gravity when a hydrometer moves on.
  - { name: gravity, tag: tank, formula: 'mode == "empty" ? null : inside("hydrometer").sg', unit: SG }
  - { name: attenuation, tag: tank, formula: "round(100 * (og - gravity) / (og - 1), 1)", unit: "%" }
  - { name: abv, tag: tank, formula: "round((og - gravity) * 131.25, 1)", unit: "%" }

meanings:
  - { metric: abv, label: ABV }
  - { metric: co2, label: CO2 }

outputs:
  - { name: glycol-pump, device: chiller, state: pump, while: any(tag("tank").cooling), ifUnknown: true }

automations:
  - name: batch record
    tag: tank
    change: mode != "empty"
    lateSeconds: 1d
    whileRunning: queue
    steps:
      - { if: trigger.to, startPeriod: "{{ batch }}" }
      - { else: true, endPeriod: true }
  # The board ends each step when its time is up. This ends a step that has a goal earlier.
  # A hydrometer that was left in water shows an attenuation of 100 %, and must not end it.
  - name: fermented
    tag: tank
    when: >-
      online() and goal > 0 and since(step) > 5m and attenuation < 95 and
      (gravity <= goal or attenuation >= 60 and movingMax(gravity, 48h) - movingMin(gravity, 48h) < 0.002)
    forSeconds: 1h
    steps:
      - { command: finish, args: { step: "{{ step }}" } }
      - note: "A step has ended at a gravity of {{ gravity }}."

# Carbon dioxide, dead probes and silent tanks need no rule.
alerts:
  receivers:
    - { name: brewer, type: ntfy, urlEnv: BREWER_NTFY }
    - { name: owner, type: ntfy, urlEnv: OWNER_NTFY, afterMinutes: 30 }
  ignore:
    - { tag: tank, unless: mode != "empty" }
    - { tag: hydrometer, unless: around("tank").mode != "empty" }
  rules:
    - name: off target
      tag: tank
      when: mode != "empty" and abs(temperature - target) > 1.5
      forSeconds: 30m
      # A tank reports every five minutes. The last reading of a dead one must not count for half an hour.
      maxAgeSeconds: 15m
      advice: Check the chiller, the pump and the tank's valve.
    - name: stuck fermentation
      tag: tank
      when: mode != "empty" and day > 1 and attenuation < 60 and movingMax(gravity, 24h) - gravity < 0.002
      # Two readings must agree. A gap in yesterday's readings can add an hour to this.
      forSeconds: 20m
      advice: Take a sample. Rouse the yeast, or raise the temperature.

# A watchdog such as healthchecks.io tells you when these calls stop, as in a power cut.
heartbeat: { urlEnv: HEARTBEAT_URL }

devices:
  - { id: fv-1, label: FV 1, tags: [tank] }
  - { id: fv-2, label: FV 2, tags: [tank] }
  - { id: fv-3, label: FV 3, tags: [tank] }
  - { id: fv-4, label: FV 4, tags: [tank] }
  - { id: fv-5, label: FV 5, tags: [tank] }
  - { id: fv-6, label: FV 6, tags: [tank] }
  - { id: ispindel-red, label: Red iSpindel, tags: [hydrometer] }
  - { id: ispindel-green, label: Green iSpindel, tags: [hydrometer] }
  - { id: tilt-black, label: Black Tilt, tags: [hydrometer] }
  - { id: ispindel-4, label: iSpindel 4, tags: [hydrometer] }
  - { id: ispindel-5, label: iSpindel 5, tags: [hydrometer] }
  - { id: ispindel-6, label: iSpindel 6, tags: [hydrometer] }
  - { id: chiller, label: Chiller }
  - { id: air, label: Cellar air }

dashboards:
  - id: cellar
    title: Cellar
    sections:
      - title: Tanks
        cards:
          - tag: tank
            hours: 96
            items:
              - { kind: value, name: temperature, title: Beer }
              - { kind: value, name: target }
              - { kind: value, name: gravity }
              - { kind: value, name: batch }
              - { kind: value, name: day }
              - { kind: chart, name: temperature }
              - { kind: chart, name: target }
              - { kind: chart, name: gravity }
      - title: Plant
        cards: [{ device: chiller }, { device: air }]
  - id: recipes
    title: Recipes
    sections:
      - title: Tanks
        cards:
          - tag: tank
            items:
              - { kind: value, name: batch }
              - { kind: value, name: step }
              - { kind: value, name: daysLeft }
              - { kind: value, name: attenuation }
              - { kind: value, name: abv }
              - { kind: command, name: start }
              - { kind: control, name: mode }
              - { kind: control, name: profile }
              - { kind: control, name: og }
      - title: Hydrometers
        cards: [{ tag: hydrometer }]
