parts:
  living: { type: ds18b20, pin: 22, serial: 1, temperature: 19.5 }
  kitchen: { type: ds18b20, pin: 22, serial: 2, temperature: 22 }
  bath: { type: ds18b20, pin: 22, serial: 3, temperature: 20 }
  flow: { type: ds18b20, pin: 22, serial: 4, temperature: 35 }
  return: { type: ds18b20, pin: 22, serial: 5, temperature: 29 }
  outside: { type: ds18b20, pin: 22, serial: 6, temperature: -3 }
  livingValve: { type: relay, pin: 10 }
  kitchenValve: { type: relay, pin: 11 }
  bathValve: { type: relay, pin: 12 }
  pump: { type: relay, pin: 13 }
