parts:
  probe: { type: ds18b20, pin: 10, temperature: 20 }
  valve: { type: relay, pin: 3, on: high }
  screen: { type: ssd1306, sda: 6, scl: 7 }
  knob: { type: rotary-encoder, a: 8, b: 9 }
  push: { type: button, pin: 2 }
