parts:
  sensor: { type: scd4x, sda: 8, scl: 9 }
  fan: { type: relay, pin: 7 }
  horn: { type: relay, pin: 6 }
