parts:
  pump: { type: relay, pin: 7 }
  float: { type: button, pin: 14, bounceMs: 80, note: Closes when the water is up. }
  flow:
    type: pulse-meter
    pin: 15
    note: A YF-S201, its red wire to VBUS. Its pulses have 5 V, so lead them through a level shifter.
