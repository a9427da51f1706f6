# Head office. Without `database` and `mqtt.url`, it has an embedded database and broker, which suit only trials.
retention: { rawDays: 62 }
alerts:
  receivers:
    - { name: duty, type: webhook, urlEnv: DUTY_HOOK, severity: error, repeatMinutes: 30 }
