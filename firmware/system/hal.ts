/**
 * Functions that a board gives the system: the WIT world `firmware` (protocols/wit/firmware.wit) as host
 * imports. Statuses are 0 or the negative of an error code. Addresses are in the system's memory unless the
 * name says `app`.
 */

/** Microseconds since boot; never goes back. */
export declare function hal_now_us(): u64;
/** 32 unguessable-enough bits; seeded on the virtual board. */
export declare function hal_random(): u32;
/** Index into RESET_REASONS. */
export declare function hal_reset_reason(): u32;
/** Bit set of CAPABILITIES that the app's manifest declares. */
export declare function hal_capabilities(): u32;
/** Text about the image: 0 board, 1 app, 2 version. Returns its length, at most `capacity`. */
export declare function hal_identity(which: u32, ptr: usize, capacity: i32): i32;
/** Number that the board's chip was made with, no other board's; 0 for none. */
export declare function hal_chip_id(): u64;
/**
 * 0 stack used and 1 its size in bytes, 2 per mille of the time not spent waiting since the last call,
 * 3 flash writes, 4 tenths of a kelvin, 5 millivolts of supply, 6 the radio signal in dB below a milliwatt.
 * Negative where the board cannot tell.
 */
export declare function hal_usage(which: u32): i32;

/** 0: whole messages (MQTT). 1: a stream of bytes (serial), which the system frames. */
export declare function hal_link_kind(): u32;
/** Bytes of a stream that hal_link_send would take now. */
export declare function hal_link_room(): u32;
/** A whole message, or bytes of a frame. LINK_DOWN or QUEUE_FULL when it cannot take them now. */
export declare function hal_link_send(ptr: usize, length: i32): i32;

/** It is 0 in the small base, whose apps cannot use the message `appData` or the facts of a report, and show no held batch. */
export declare function hal_has_app_data(): u32;
/** How the app's own topics travel: 0 not at all, 1 through the gateway, 2 through hal_topic_send. */
export declare function hal_topic_route(): u32;
/** Publishes or subscribes with the board's MQTT client. The payload follows the topic in memory. */
export declare function hal_topic_send(action: u32, ptr: usize, topicLength: u32, payloadLength: u32): i32;

/**
 * A number in the wear-levelled flash journal, 0 when never written. Keys: 1 boot counter, 2 reserved
 * sequence, 3 and 4 a loss to state.
 */
export declare function hal_journal_read(key: u32): u64;
/** Durable when it returns 0. */
export declare function hal_journal_write(key: u32, value: u64): i32;
/** 1 when hal_journal_prepare() should erase a sector: some 45 ms without interrupts. */
export declare function hal_journal_due(): u32;
export declare function hal_journal_prepare(): void;
/** Bytes of RAM that survive a warm reset, at `retained_base` of the system's memory. */
export declare function hal_retained_bytes(): u32;
/**
 * A failure of the base itself that made it restart, told once: 0 for none, else TRAP_KINDS + 256 in the
 * upper half, address below.
 */
export declare function hal_panic(): u64;

/** Copies between app's arena and system's memory; ARENA_RANGE for a range outside the arena. */
export declare function hal_app_read(app: usize, ptr: usize, length: i32): i32;
export declare function hal_app_write(app: usize, ptr: usize, length: i32): i32;
/**
 * What the last trap of the app was: TRAP_KINDS in the upper half, address in the app's image below (0 where
 * there is none).
 */
export declare function hal_app_trap(): u64;
/**
 * Copies the callers of the last trap, or of the hang that has ended the boot before, and returns their bytes. Those are 60 at
 * most, and protocols/crash-note.ts describes them.
 */
export declare function hal_app_callers(ptr: usize): i32;
/**
 * Returns 0 unless the system is part of a C program. Otherwise it returns 2 if the crash that has ended the boot before was
 * inside a call into the system, and 1 if not.
 */
export declare function hal_crash_place(): u32;
/** Tells a C program whether a callback of the app is running. */
export declare function hal_note_callback(isRunning: u32): void;
/** Copies the C program's fault that has ended the boot before, and returns its bytes (protocols/program-fault.ts). */
export declare function hal_fault_take(ptr: usize): i32;
/** Returns the uptime since which a C program is healthy without a break, or u32.MAX_VALUE. Other boards return 0. */
export declare function hal_healthy_from_ms(): u32;
/** Calls into the app; APP_TRAP when it trapped, after which the board has restarted nothing yet. */
export declare function hal_app_setup(): i32;
export declare function hal_app_timer(id: u32): i32;
export declare function hal_app_command(app: usize, length: i32): i32;
export declare function hal_app_shadow(app: usize, length: i32): i32;

/**
 * Modes: 0 off, as at power-on, 1 input, 2 output, 3 PWM; 4 more for an output that begins high, and was not
 * low before, and for an input that is pulled up instead of down. PIN_INVALID where the board has no such pin
 * or mode.
 */
export declare function hal_pin_mode(pin: u32, mode: u32): i32;
export declare function hal_pin_write(pin: u32, value: u32): i32;
/** Level, or the negative of a code. */
export declare function hal_pin_read(pin: u32): i32;
/** Share of full scale, 0 to 65535, or the negative of a code. */
export declare function hal_adc_read(channel: u32): i32;
/** The voltage, or SENSOR_RANGE outside the ADC's range, or NOT_SUPPORTED if the board knows only shares. */
export declare function hal_adc_microvolts(channel: u32): i32;

// Peripherals, as firmware/ports/bare/common/peripherals.h describes them. NOT_SUPPORTED where a board lacks one.
export declare function hal_peripherals_reset(): void;
export declare function hal_line(pin: u32, drive: u32, holdNs: u32): i32;
export declare function hal_line_pulse(pin: u32, lowUs: u32, sampleUs: u32): i32;
export declare function hal_pulses_read(pin: u32, lowUs: u32, ptr: usize, capacity: u32): i32;
export declare function hal_strip_write(pin: u32, app: usize, pixels: u32): i32;
/**
 * A whole transfer through a controller of the chip. Returns 1 when it is done, or a negative error code.
 * Without a controller for it, a board returns 0, and the system then drives the lines itself.
 */
export declare function hal_i2c_driver(
  pins: u32,
  hz: u32,
  timeoutUs: u32,
  address: u32,
  ptr: usize,
  writes: u32,
  reads: u32,
): i32;
export declare function hal_spi_driver(pins: u32, hz: u32, mode: u32, ptr: usize, length: u32): i32;
export declare function hal_pwm_frequency(pin: u32, hz: u32): i32;
export declare function hal_edge_watch(pin: u32): i32;
export declare function hal_edge_take(): u64;
export declare function hal_uart_open(tx: u32, rx: u32, baud: u32, format: u32): i32;
export declare function hal_uart_write(ptr: usize, length: u32): i32;
export declare function hal_uart_read(ptr: usize, capacity: u32): i32;
export declare function hal_uart_flush(): i32;
/** Drops all that the UART has received, and returns 1. A board that returns 0 is read until it is empty. */
export declare function hal_uart_discard(): u32;
/** Returns 0 if the only app that the board can run never sleeps. The compiler then drops sleep.ts. */
export declare function hal_may_sleep(): u32;
export declare function hal_sleep(isAsleep: u32): void;

/** Room of a slot for 0 the base, 1 the app. Without any, the board takes no updates and needs no more. */
export declare function hal_slot_bytes(part: u32): u32;
/**
 * A slot as NOR flash: pages of 256 bytes are read and programmed, sectors of 4096 erased. Slots 0 and 1 are
 * the loader's. Slot 2 is the spare one, and slot 3 is one sector that describes it (update/spare.ts).
 */
export declare function hal_slot_read(slot: u32, offset: u32, ptr: usize): void;
export declare function hal_slot_erase(slot: u32, offset: u32): void;
export declare function hal_slot_program(slot: u32, offset: u32, ptr: usize): void;
/** The boot record, a page. A power cut leaves the old or the new one. */
export declare function hal_record_read(ptr: usize): void;
export declare function hal_record_write(ptr: usize): void;
/** Returns 1 if a board without slots has a boot record all the same, for its enrolment. */
export declare function hal_keeps_key(): u32;
/** A warm reset. It returns only if it would start another firmware, and hal_holds_restart() forbids that. */
export declare function hal_restart(): void;
/** Returns 1 while the program around a component does not allow a reset of the chip. */
export declare function hal_holds_restart(): u32;

/** The size of the flash for 0 the key-value storage, 1 the backlog. A board without them returns 0. */
export declare function hal_data_bytes(area: u32): u32;
/**
 * Returns 0 for NOR flash. Otherwise the flash is written once, and this is its unit of 4 to 32 bytes (flash/units.ts).
 * hal_data_program() then gets one unit at a time.
 */
export declare function hal_data_unit(): u32;
/** An area is flash with sectors of 4096 bytes. A range has any alignment, and lies within one sector. */
export declare function hal_data_read(area: u32, offset: u32, ptr: usize, length: u32): void;
export declare function hal_data_program(area: u32, offset: u32, ptr: usize, length: u32): void;
export declare function hal_data_erase(area: u32, offset: u32): void;
/** Only for long work on these areas while no output is on, because the watchdog is what frees the outputs of a hung app. */
export declare function hal_feed_watchdog(): void;
/** Directs the calls of the UART to the app's first one (0) or second one. Returns 0 if there is only one. */
export declare function hal_uart_select(isSecond: u32): u32;
/** Returns what can end a power-down: 0 if the board has none, 1 for pins, and 2 for pins and a timer. */
export declare function hal_wake_sources(): u32;
/**
 * Stops the board until one of the pins, given as bit sets, has its edge, or for `ms` unless that is 0. It
 * ends in a warm reset. A board that returns from it must not poll again.
 */
export declare function hal_power_down(rising: u32, falling: u32, ms: u32): void;
/**
 * If this boot has ended a power-down, it returns the milliseconds for which 0 the board has had power before
 * the boot, and 1 that power-down has lasted. Otherwise, or if the board cannot tell, it returns 0.
 */
export declare function hal_power_ms(which: u32): u32;
/** Returns the pins that have ended that power-down, as a bit set. */
export declare function hal_waking_pins(): u32;

// Only the build for a component has the rest. program.ts explains it.
/** Returns how many metrics, states or commands the program has in the system's tables now, or a count of bytes. */
export declare function hal_program_count(what: u32): u32;
/** Declares the program's metrics. If the outbox was kept, it also adds what the boot before has left in its queue. */
export declare function hal_program_open(isKept: u32): void;
/**
 * Declares the program's states and commands, and returns a status. Their descriptions may have `roomBytes`. With a
 * negative number, it only notes that the tables no longer have them.
 */
export declare function hal_program_declare(roomBytes: i32): i32;
/** Says that the gateway or a timer may have changed one of the program's states. */
export declare function hal_program_changed(): void;
/** Runs one of the program's commands with the call that commands.ts draws, and returns a status. */
export declare function hal_program_command(index: u32, call: usize): i32;
/** Returns 0 if the component serves only its C program. */
export declare function hal_has_app(): u32;
