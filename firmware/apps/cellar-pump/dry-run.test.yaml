name: A pump that runs dry is stopped
version: 1

# The relay is on while its pin is low.
steps:
  - expect-pin: { part-id: pump, pin: IN, value: 1 }
  - set-control: { part-id: float, control: pressed, value: 1 }
  - set-control: { part-id: flow, control: frequency, value: 75 }
  - delay: 20s
  - expect-pin: { part-id: pump, pin: IN, value: 0 }
  - set-control: { part-id: flow, control: frequency, value: 0 }
  - wait-serial: pump-dry
  - expect-pin: { part-id: pump, pin: IN, value: 1 }
