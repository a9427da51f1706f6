parts:
  probe: { type: ds18b20, pin: 22 }
  valve: { type: relay, pin: 7 }
  display: { type: ssd1306, sda: 8, scl: 9 }
  knob: { type: rotary-encoder, a: 10, b: 11 }
  button: { type: button, pin: 12, note: This is the knob's own switch. }
