/**
 * Runs a Tardigrade app inside your C or C++ program. `tardi build --sdk` wrote this component; run that
 * command again after you change the app.
 *
 *   tardi_port_t port;
 *   tardi_default_port(&port);           // or fill in the members yourself
 *   if (tardi_start(&port) != 0) puts(tardi_problem());
 *
 * A program that has its own main loop calls tardi_init() once, and then tardi_poll() in that loop.
 * Functions that return `int` or `int32_t` return 0 or a count on success, and otherwise a negative status.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#include "build.generated.h"

/* Statuses. They are the negatives of the error codes that the gateway and the app see. */

#define TARDI_NO_ROOM (-202)         /* POOL_FULL */
#define TARDI_ARGUMENT (-203)        /* ARGUMENT */
#define TARDI_APP_TRAP (-206)        /* APP_TRAP: the app failed, and is restarted */
#define TARDI_UNKNOWN_NAME (-207)    /* COMMAND_UNKNOWN */
#define TARDI_PIN_INVALID (-209)     /* PIN_INVALID */
#define TARDI_FLASH_FAILED (-213)    /* JOURNAL_FAILED */
#define TARDI_SENSOR_RANGE (-214)    /* SENSOR_RANGE */
#define TARDI_APP_STOPPED (-216)     /* APP_ISOLATED: the app failed too often */
#define TARDI_NOT_SUPPORTED (-221)   /* NOT_SUPPORTED */
#define TARDI_PART_MISSING (-222)    /* PART_MISSING: no I2C target acknowledged */
#define TARDI_PART_REFUSED (-223)    /* PART_REFUSED: an I2C target did not acknowledge a byte */
#define TARDI_PART_DATA (-225)       /* PART_DATA: a measurement is invalid */
#define TARDI_BUSY (-226)            /* PART_BUSY */
#define TARDI_BUS_TIMEOUT (-228)     /* BUS_TIMEOUT */
#define TARDI_INPUT_LOST (-229)      /* INPUT_LOST */

/** Says where a call comes from, because an RTOS has other functions for interrupts than for tasks. */
typedef enum { TARDI_FROM_TASK, TARDI_FROM_INTERRUPT } tardi_context_t;

/* Memory */

/*
 * You can define these five as plain numbers, for all files that include this header. `tardi build --sdk` prints what
 * they cost. If two files differ in the first three, the linker misses a name such as tardi_memory_4096_512_1.
 */
#if defined(TARDI_OUTBOX_BYTES) || defined(TARDI_QUEUE_BYTES) || defined(TARDI_BACKLOG)
#define TARDI_JOIN_SIZES(outbox, queue, backlog) tardi_memory_##outbox##_##queue##_##backlog
#define TARDI_MEMORY_NAME(outbox, queue, backlog) TARDI_JOIN_SIZES(outbox, queue, backlog)
#define tardi_memory TARDI_MEMORY_NAME(TARDI_OUTBOX_BYTES, TARDI_QUEUE_BYTES, TARDI_BACKLOG)
#endif
/** The messages that wait for the gateway, and 2,796 bytes of records about them. */
#ifndef TARDI_OUTBOX_BYTES
#define TARDI_OUTBOX_BYTES 8192
#endif
/** The readings, events and log lines of your code that wait for Tardigrade's task. */
#ifndef TARDI_QUEUE_BYTES
#define TARDI_QUEUE_BYTES 1024
#endif
/** With 0, the code and the buffers for the backlog are left out. That suits a port without `data_flash`. */
#ifndef TARDI_BACKLOG
#define TARDI_BACKLOG 1
#endif
/** The calls of tardi_post(), and the edges of pins, that wait for the app. The second is a power of two. */
#ifndef TARDI_POSTS_MAX
#define TARDI_POSTS_MAX 32
#endif
#ifndef TARDI_EDGES_MAX
#define TARDI_EDGES_MAX 512
#endif
#if TARDI_OUTBOX_BYTES < 4096 || TARDI_OUTBOX_BYTES > 49152 || TARDI_OUTBOX_BYTES % 8 != 0
#error "TARDI_OUTBOX_BYTES must be a multiple of 8, from 4096 to 49152."
#endif
#if TARDI_QUEUE_BYTES < 256 || TARDI_POSTS_MAX < 1
#error "TARDI_QUEUE_BYTES must be at least 256, and TARDI_POSTS_MAX at least 1."
#endif

typedef struct {
  uint32_t mark, head, tail, refused_calls, refused_readings, waiting_posts;
  uint64_t boot_us;
  uint8_t bytes[TARDI_QUEUE_BYTES];
} tardi_program_queue_t;

/** What a board notes for the boot after a power-down, so that its sensors need not warm up again. */
typedef struct {
  uint32_t powered_ms, power_down_ms, waking_pins, check;
} tardi_power_note_t;

/**
 * The system's memory, which holds the messages that are not yet acknowledged. The ports for ESP-IDF, Zephyr
 * and the Pico SDK define it. With FreeRTOS or plain CMake, define it in one of your files:
 *
 *   tardi_memory_t tardi_memory __attribute__((section(".noinit")));
 *
 * Name a section that your start-up code does not clear, so that those messages survive a reset. Without the
 * attribute, a reset loses them as a power cut does, and the board reports the loss.
 */
typedef struct {
  /** The last fault of the program. It comes first, so that another firmware finds it after a rollback. */
  uint32_t fault[25];
  uint8_t bytes[TARDI_MEMORY_BYTES] __attribute__((aligned(8)));
  uint32_t notes[6];
  /** The pins that are in use, as a bit set, and a checksum. */
  uint32_t pins[5];
  tardi_power_note_t power;
  tardi_program_queue_t queue;
} tardi_memory_t;
extern tardi_memory_t tardi_memory;

/* MQTT, for a component that is built with --mqtt */

/** What tardi_mqtt_status() returns, besides 0 for "connected". The client keeps trying in every case. */
#define TARDI_CONNECTING 1                 /* The first attempt has not ended yet. */
#define TARDI_NETWORK_DOWN (-260)          /* NETWORK_DOWN: no cable, or Wi-Fi is not joined */
#define TARDI_NO_ADDRESS (-261)            /* NETWORK_NO_ADDRESS: no answer from DHCP */
#define TARDI_HOST_UNKNOWN (-262)          /* MQTT_HOST_UNKNOWN */
#define TARDI_UNREACHABLE (-263)           /* MQTT_UNREACHABLE */
#define TARDI_CLOSED (-264)                /* MQTT_CLOSED: the broker has restarted, for example */
#define TARDI_SILENT (-265)                /* MQTT_SILENT: a half-open connection */
#define TARDI_LOGIN (-266)                 /* MQTT_LOGIN: a wrong user name or password */
#define TARDI_REFUSED (-267)               /* MQTT_REFUSED */
#define TARDI_NOT_MQTT (-268)              /* MQTT_PROTOCOL */
#define TARDI_TLS_FAILED (-269)            /* TLS_FAILED */
#define TARDI_CERTIFICATE_EXPIRED (-270)   /* TLS_CERTIFICATE_EXPIRED */
#define TARDI_CERTIFICATE_UNTRUSTED (-271) /* TLS_CERTIFICATE_UNTRUSTED */
#define TARDI_CERTIFICATE_NAME (-272)      /* TLS_CERTIFICATE_NAME */
#define TARDI_TOPIC_REFUSED (-273)         /* MQTT_TOPIC_REFUSED */
#define TARDI_REJOINED (-275)              /* NETWORK_REJOINED: joining again has helped */
#define TARDI_RADIO_RESTARTED (-276)       /* RADIO_RESTARTED: restarting the radio has helped */
#define TARDI_POWER_LOWERED (-277)         /* RADIO_POWER_LOWERED: less transmit power has helped */
#define TARDI_TOO_LONG (-318)              /* PAYLOAD_OVERSIZE: a message was skipped */

/**
 * One connection at a time. No function may wait, and each may return one of the negative statuses above.
 * tardigrade-streams.h has streams for lwIP, sockets and Mbed TLS.
 */
typedef struct {
  /** Starts to connect, and returns 0. A stream that cannot do TLS must refuse `is_tls`. */
  int (*open)(const char* host, uint16_t port, bool is_tls);
  /** Returns the count of bytes, which is 0 while none have arrived. */
  int32_t (*read)(uint8_t* bytes, uint32_t capacity);
  /** Returns the count that it took, which is 0 while it is connecting or full. The rest is offered again. */
  int32_t (*write)(const uint8_t* bytes, uint32_t length);
  /** Is called once after each open(), also if that failed. */
  void (*close)(void);
  /** Set this if the stream calls tardi_wake() for new bytes and for its end. Otherwise it is polled. */
  bool wakes;
} tardi_stream_t;

/** Some brokers allow no retained messages, and some no last will at all. */
typedef enum { TARDI_WILL_RETAINED, TARDI_WILL_UNRETAINED, TARDI_WILL_NONE } tardi_will_t;

/** Nothing is copied, so the settings must outlive the app. An empty string counts as NULL. */
typedef struct {
  /** URLs with the same scheme, separated by commas: "mqtts://gateway-1:8883,mqtts://gateway-2:8883". */
  const char* brokers;
  /** The gateway's site, or NULL for a board that has no gateway. */
  const char* site;
  /** The device id, which is also the MQTT client id. */
  const char* device;
  /** With only a password, the user name is the device id. */
  const char *username, *password;
  /** The longest silence before a ping, up to 3600 seconds. 0 means 30. */
  uint32_t keep_alive_s;
  const tardi_stream_t* stream;
  /** Is called in Tardigrade's task whenever tardi_mqtt_status() changes. It may be NULL. */
  void (*on_status)(int status);
  /** Gets TARDI_TOPIC_REFUSED for a subscription of the app, and the last four statuses. It may be NULL. */
  void (*on_warning)(int status);
  /** How the last will "offline", and "online" at each connection, are published. */
  tardi_will_t will;
  /** Their topic, or NULL for tardi/<site>/<device>/availability. */
  const char* will_topic;
} tardi_mqtt_t;

/**
 * A radio that Tardigrade keeps on its network. When no broker answers, it leaves and joins again, and then
 * restarts the radio, whatever status() says. The stream is closed before leave() and switch_off().
 */
typedef struct {
  /** Switches the radio on if it is off, and starts one attempt. Returns 0 unless the radio has failed. */
  int (*join)(void);
  /** Returns 0, TARDI_NO_ADDRESS, TARDI_CONNECTING during an attempt, or TARDI_NETWORK_DOWN after it. */
  int (*status)(void);
  void (*leave)(void);
  void (*switch_off)(void);
} tardi_radio_t;

/** A link that is free may close for a sleep. One that must reopen does so with other settings. */
typedef enum { TARDI_LINK_FREE, TARDI_LINK_STAY, TARDI_LINK_REOPEN } tardi_link_need_t;
#define TARDI_FRAME_HEADER_BYTES 18u

/** Serves `tardi wifi change`. The ports for ESP-IDF and the Pico W provide it. */
typedef struct {
  /** The settings that it changes. The channel is off if the port has other ones, or no radio. */
  const tardi_mqtt_t* mqtt;
  /** Takes a frame that has at least its header. Returns the answer, and sets `length` to its length. */
  const uint8_t* (*receive)(const uint8_t* frame, uint32_t* length);
  tardi_link_need_t (*need)(void);
  /** Follows TARDI_LINK_REOPEN, once the stream is closed and the radio is off. */
  void (*change)(void);
} tardi_settings_channel_t;

#if TARDI_USES_MQTT
/** Returns 0 while the board is connected, and otherwise why it is not. Any task may call this. */
int tardi_mqtt_status(void);
#endif

/* The port: what Tardigrade needs from your board */

typedef enum { TARDI_RESET_POWER_ON, TARDI_RESET_SOFTWARE, TARDI_RESET_WATCHDOG } tardi_reset_t;
typedef enum { TARDI_PIN_OFF, TARDI_PIN_INPUT, TARDI_PIN_OUTPUT, TARDI_PIN_PWM } tardi_pin_mode_t;
typedef enum { TARDI_UART_8N1, TARDI_UART_8E1, TARDI_UART_8O1, TARDI_UART_8N2 } tardi_uart_format_t;

/** Writes `writes` bytes, and then reads `reads` bytes into the same buffer after a repeated START. */
typedef struct {
  uint8_t sda, scl;
  uint8_t address; /* 7 bits */
  uint32_t hz, timeout_us;
  uint8_t* bytes;
  uint32_t writes, reads; /* With both 0, only check that the target acknowledges its address. */
} tardi_i2c_t;

/** Exchanges `length` bytes in place, highest bit first, while `cs` is low. */
typedef struct {
  uint8_t sck, mosi, miso, cs;
  uint8_t mode; /* CPOL << 1 | CPHA */
  uint32_t hz;
  uint8_t* bytes;
  uint32_t length;
} tardi_spi_t;

/**
 * Flash for the app's settings and key-value storage, and for the backlog of unsent messages. The port's
 * `data_write_bytes` and `data_sector_bytes` describe it. A range lies within one block of 4096 bytes. A read has any
 * alignment, and may fail for a unit that a power cut has torn.
 */
typedef struct {
  /** At least four sectors and 16 KB. Erase the flash if you change its size, its unit or its sectors. */
  uint32_t bytes;
  int (*read)(uint32_t offset, uint8_t* bytes, uint32_t length);
  int (*program)(uint32_t offset, const uint8_t* bytes, uint32_t length);
  int (*erase)(uint32_t offset);
} tardi_data_flash_t;

/** Signals that are timed to a microsecond. Each pin is an input with a pull-up before its first call. */
typedef struct {
  /**
   * For 1-Wire: pulls the pin low for `low_us` unless that is 0, releases it, and returns its level
   * `sample_us` later. No interrupt may stretch these times, which are below 600 µs together.
   */
  int (*pulse)(uint32_t pin, uint32_t low_us, uint32_t sample_us);
  /**
   * Pulls the pin low for `low_us`, releases it, and measures how long it is high each time, in microseconds
   * up to 255. It ends after a millisecond without a pulse, and returns their count.
   */
  int32_t (*read_pulses)(uint32_t pin, uint32_t low_us, uint8_t* widths, uint32_t capacity);
  /** Sends three bytes a pixel with the timing of a WS2812B, and then leaves the pin low for 300 µs. */
  int (*write_strip)(uint32_t pin, const uint8_t* bytes, uint32_t pixels);
} tardi_timed_pins_t;

/** The waiting messages and the time, while the chip's RAM is off. */
typedef struct {
  uint64_t check, wall_ms, clock_us;
  uint8_t bytes[TARDI_KEPT_BYTES];
  tardi_power_note_t power __attribute__((aligned(8)));
} tardi_kept_t;

/** A port that has this lets the app call powerDown(), which ends in a restart. Each member may be NULL. */
typedef struct {
  /** Turns the radio off when the app sleeps and the link is closed, and on again. Edges must still work. */
  void (*sleep)(bool is_asleep);
  /**
   * Powers the chip down, until an edge at one of the pins in the two bit sets, or for `us` unless that is 0.
   * If it is missing or returns, Tardigrade waits for the same, and then restarts.
   */
  void (*power_down)(uint32_t rising, uint32_t falling, uint64_t us);
  /** Memory that survives power_down() and resets, and a clock that runs through both. Give both or none. */
  tardi_kept_t* kept;
  uint64_t (*clock_us)(void);
  /** Returns the pins that have ended the last power_down(), as a bit set. Without it, the app is told of a timer. */
  uint32_t (*waking_pins)(void);
} tardi_power_t;

/** An app is stopped after a crash, during its powerDown(), and when it has crashed too often. */
typedef enum { TARDI_APP_IS_STOPPED, TARDI_APP_IS_RUNNING, TARDI_APP_IS_UPDATING } tardi_app_state_t;
#define TARDI_NO_TIME_LIMIT UINT32_MAX

/** Two partitions, 0 and 1, for the whole firmware. Their sectors have 4096 bytes. */
typedef struct {
  /** The size of the smaller partition, and the number of the one that runs. */
  uint32_t bytes, running;
  int (*read)(uint32_t partition, uint32_t offset, uint8_t* bytes, uint32_t length);
  /** These two change the partition that does not run. */
  int (*program)(uint32_t offset, const uint8_t* bytes, uint32_t length);
  int (*erase)(uint32_t offset);
  /** Makes the next boot, and only that one, run the other partition. It fails for a damaged firmware. */
  int (*try_other)(void);
  /** Makes all later boots run this partition. */
  void (*keep_running)(void);
  /**
   * Optional. It is called before any other member is used, with the port's feed_watchdog() for long work. It returns
   * NULL, or a sentence that says why the partitions cannot be used.
   */
  const char* (*open)(void (*feed_watchdog)(void));
  /**
   * Set this only if the boot loader swaps the partitions, so that `running` never changes. It returns a number that
   * tells the firmware in a partition from other builds.
   */
  uint32_t (*image_id)(uint32_t partition);
} tardi_firmware_t;

/**
 * Set the members that you do not have to 0. The app then gets NOT_SUPPORTED for that feature. Tardigrade
 * calls these functions from its one task, except where a comment says otherwise.
 */
typedef struct {
  /** The board's name in the gateway, up to 24 bytes. Required. With --trust, its processor names it, or both do if it has `firmware`. */
  const char* name;
  /**
   * The stack that Tardigrade may use, 6144 bytes if it is 0. An app that recurses is stopped when 2048 bytes
   * are left, which are for the system and for your functions. Use twice the default with -O0.
   */
  uint32_t stack_bytes;

  /** Microseconds that never go back, in steps of at most 1 ms. Required. tardi_edge() calls it too. */
  uint64_t (*now_us)(void);
  /** Returns 32 random bits, which must differ from one boot to the next. Required. */
  uint32_t (*random_bits)(void);
  /** Resets the chip, and does not return. Required. Unless `owns_chip` is set, only a firmware update calls it. */
  void (*restart)(void);

  /** Takes bytes that came from the gateway, without waiting. Buffer at least 512 bytes. */
  uint32_t (*link_read)(uint8_t* bytes, uint32_t capacity);
  /** Sends as many bytes as fit without waiting, and returns their count. */
  uint32_t (*link_write)(const uint8_t* bytes, uint32_t length);
  /** A component that is built with --mqtt requires this, and any other requires the two functions above. */
  const tardi_mqtt_t* mqtt;

  /**
   * Flash for the journal, which counts boots and keeps the app's stored numbers. Required. It needs at least
   * two sectors and 8192 bytes. Offsets start at 0. A sector's size is a power of two. With twice that minimum, it also
   * keeps the app's settings if the port has no `data_flash`.
   */
  uint32_t flash_bytes, flash_sector_bytes;
  int (*flash_read)(uint32_t offset, uint8_t bytes[16]);
  /** Programs 16 erased bytes at a multiple of 16, or 32 at a multiple of 32 if `flash_write_bytes` is 32. */
  int (*flash_program)(uint32_t offset, const uint8_t bytes[16]);
  /** Erases one sector, so that it reads as 0xff. */
  int (*flash_erase)(uint32_t offset);

  /** Creates the task of tardi_start(). Without it, tardi_start() runs in its caller. */
  int (*spawn)(void (*run)(void), uint32_t stack_bytes);
  /** Sleeps for `us`, or until wake() has been called since the last return. tardi_start() requires it. */
  void (*wait)(uint32_t us);
  /** Ends the current or the next wait(). Any task or interrupt may call it. */
  void (*wake)(tardi_context_t from);
  /**
   * Enter and leave a short critical section, which excludes other tasks, cores and interrupts. tardi_post(),
   * edges and the app's UART require them. unlock() is given what lock() returned.
   */
  uint32_t (*lock)(tardi_context_t from);
  void (*unlock)(tardi_context_t from, uint32_t key);

  /** Is called at least once a second while Tardigrade works. Let the watchdog expire after 4 s. */
  void (*feed_watchdog)(void);
  /** Without it, a start that finds tardi_memory intact counts as a software reset. */
  tardi_reset_t (*reset_reason)(void);
  /** Returns a number that no other board has. The gateway notices a replaced board by it. */
  uint64_t (*chip_id)(void);
  /** Returns the most stack that the task has used so far, in bytes. */
  uint32_t (*stack_used)(void);
  /** Prints a line about a fault that cannot be sent to the gateway. */
  void (*console)(const char* line);

  /**
   * A pin that is off must be as it is at power-on. With `is_high`, an input is pulled up instead of down,
   * and an output starts high without ever being low.
   */
  int (*pin_mode)(uint32_t pin, tardi_pin_mode_t mode, bool is_high);
  /** `value` is 0 or 1, or a duty cycle from 0 to 65535 for PWM. */
  int (*pin_write)(uint32_t pin, uint32_t value);
  int (*pin_read)(uint32_t pin);
  int (*pwm_frequency)(uint32_t pin, uint32_t hz);
  /** Returns a fraction of the full scale, from 0 to 65535. */
  int32_t (*adc_read)(uint32_t channel);
  /** Makes an interrupt call tardi_edge() for both edges of an input. */
  int (*edge_watch)(uint32_t pin);

  /** The pins of a bus are inputs with pull-ups before its first transfer. */
  int (*i2c_transfer)(const tardi_i2c_t* transfer);
  int (*spi_transfer)(const tardi_spi_t* transfer);
  /** Opens the app's one UART, with buffers of 256 bytes or more. Call tardi_uart_received() for input. */
  int (*uart_open)(uint32_t tx, uint32_t rx, uint32_t baud, tardi_uart_format_t format);
  /** Queues all the bytes, or none of them and returns TARDI_BUSY. */
  int (*uart_write)(const uint8_t* bytes, uint32_t length);
  /**
   * Returns the count, or TARDI_INPUT_LOST once after a byte was lost or garbled. It then discards the bytes that
   * it holds, unless `capacity` is 0.
   */
  int32_t (*uart_read)(uint8_t* bytes, uint32_t capacity);
  /** Waits until the last stop bit has been sent. */
  int (*uart_flush)(void);
  /** Is called when the app stops. It ends edge interrupts, and closes the buses and the UART. */
  void (*close_peripherals)(void);

  /**
   * Flash for app updates, which a component that is built with --trust requires. The three flash functions
   * reach it at the offsets from `flash_bytes` on, and its sectors have at most 4096 bytes. It holds 12 KB of
   * records and three images, so 204 KB are enough for apps of 64 KB. With --enrol alone, 8 KB are enough.
   */
  uint32_t slots_bytes;
  /** Where the processor reads that flash, and where it runs it. Most chips have one address for both. */
  const void *slots_data, *slots_code;

  /**
   * Returns the signal strength that the radio receives now, from -255 to -1 dBm, or 0 if it is not known.
   * The app's task calls it for each report of the board's resources, so it must return quickly.
   */
  int (*signal_dbm)(void);

  /** These four are not copied, so they must outlive the app. */
  const tardi_data_flash_t* data_flash;
  const tardi_timed_pins_t* timed_pins;
  const tardi_power_t* power;
  /** With --trust, this lets rollouts replace the firmware (tardigrade-firmware.h). The --board of an ESP32 requires it. */
  const tardi_firmware_t* firmware;
  /** Gets each line of the app's log, which has no final zero, if the component is built with --board. */
  void (*print_log)(const char* text, uint32_t length);

  /** It is not copied. Leave it out if your program keeps the network up. */
  const tardi_radio_t* radio;
  /**
   * Makes an interrupt switch an output off after `us`, so that its maxOnMs holds while Tardigrade's task is
   * busy. A call with 0 follows when Tardigrade has switched it off. Up to 16 pins have a limit at a time.
   */
  void (*pin_limit)(uint32_t pin, uint64_t us, bool is_off_high);
  /** Lets go of the I2C pins until the next transfer, so that Tardigrade can clear a stuck bus. */
  void (*i2c_release)(void);
  /** It is not copied. Set it to NULL if the board must take new settings only over its cable. */
  const tardi_settings_channel_t* settings_channel;

  /** Returns the voltage by the chip's calibration, or TARDI_SENSOR_RANGE if it is outside the ADC's range. */
  int32_t (*adc_microvolts)(uint32_t channel);
  /** Drops all that the UART has received, and forgets a loss. Without it, Tardigrade reads up to 8 KB instead. */
  void (*uart_discard)(void);
  /** Returns the Wi-Fi driver's own number for why the network is down, or 0. The gateway gets it as a detail. */
  uint32_t (*radio_reason)(void);
  /** Is called when a broker has accepted the board. It returns a warning such as TARDI_POWER_LOWERED, or 0. */
  int (*radio_works)(void);
  /**
   * Only a base needs this, which has no app of its own. It returns where the processor reads a part of the running
   * firmware's partition, or NULL, and sets `code` to where it runs that part.
   */
  const void* (*map_firmware)(uint32_t offset, uint32_t bytes, const void** code);
  /** Optional. Returns how much of the heap a base may give to its app, so that the link has enough left. */
  uint32_t (*spare_heap)(void);

  /**
   * A call into the app that takes longer than this traps. One interruption by other tasks counts as an eighth of
   * it at most. 0 means 3.5 s, or TARDI_NO_TIME_LIMIT with `owns_chip`.
   */
  uint32_t callback_us_max;
  /** Is called at the start and for each change. The app that has stopped is reported before the next one's setup(). */
  void (*on_app_state)(tardi_app_state_t state);
  /** A firmware update, and its rollback, wait until this allows them to reset the chip. */
  bool (*may_restart)(void);
  /** Is called before an app in a slot starts. Invalidate the instruction cache here, unless flash_program() does. */
  void (*refresh_code)(void);
  /** Makes each restart of Tardigrade a reset of the chip, and leaves a loop in the app to the watchdog. */
  bool owns_chip;
  /** The version of your program, of up to 24 bytes, which crash reports show. It is not copied. */
  const char* firmware_version;
  /**
   * Returns what identifies the running thread, and sets `name` to its name or NULL. Fault handlers call it too. With it, a
   * fault in another thread is not taken for one of the app's callback that this thread has preempted.
   */
  const void* (*current_thread)(const char** name);

  /** Set it to 32 if the journal's flash writes 32 bytes at a time. Its minimum is then 16384 bytes. */
  uint32_t flash_write_bytes;
  /**
   * The bytes that `data_flash` writes at a time: 1, 2, 4, 8, 16 or 32. Tardigrade then programs whole units, each
   * once between two erases. 0 means NOR flash, in which any byte can be programmed again to clear more of its bits.
   */
  uint32_t data_write_bytes;
  /** The bytes that its erase() clears, which is a power of two. 0 means 4096. Of a larger sector, 4096 are used. */
  uint32_t data_sector_bytes;
} tardi_port_t;

#if TARDI_HAS_DEFAULT_PORT
/**
 * Fills in all that the SDK provides, sets the other members to 0, and opens the link and the flash. You can
 * replace members afterwards. If it fails, tardi_start() and tardi_init() fail too and name the cause.
 */
int tardi_default_port(tardi_port_t* port);
#endif

/* Running the app */

/**
 * Releases the pins that the app used before a reset, which an ESP32 keeps driving. Starting the app does
 * that too. Call this first if your program has slow work to do before then. Afterwards it has no effect.
 */
void tardi_release_pins(const tardi_port_t* port);

/**
 * Runs the app in a task of its own, and returns 0. If the port has no spawn(), it runs the app in the
 * caller, and returns only if it fails. The port is copied. The task leaves an eighth of the time to tasks of
 * lower priority, however busy the app is.
 */
int tardi_start(const tardi_port_t* port);

/** Runs the app's setup(), for a program that then calls tardi_poll(). The port is copied. */
int tardi_init(const tardi_port_t* port);
/**
 * Runs the callbacks that are due, and serves the link. Returns the microseconds, at most a million, after
 * which you must call it again. Call it sooner when bytes arrive on the link, or after the port's wake().
 */
uint32_t tardi_poll(void);

/**
 * Returns true if Tardigrade has done its work within the last 4 s, even if the app is stopped. Feed your own
 * watchdog by it. Any task may call it.
 */
bool tardi_is_alive(void);

/** Returns a sentence that says why tardi_start() or tardi_init() failed. */
const char* tardi_problem(void);

typedef struct {
  char name[25], version[25];
  /** A trap or the watchdog has ended the boot before this one. */
  bool has_crashed;
} tardi_app_t;
/** Returns the app of this boot, which may be an update, or NULL until its setup() has run. Any task may call it. */
const tardi_app_t* tardi_running_app(void);
/**
 * Makes tardi_start() and tardi_init() fail with this sentence, and returns `status`. Ports use it. After
 * TARDI_NETWORK_DOWN, they still accept a port to which the program has added `mqtt`.
 */
int tardi_refuse(int status, const char* problem);

/** Returns the time of the started app's port. */
uint64_t tardi_now_us(void);
/** Makes the task poll now. Call it when bytes have arrived on the link. */
void tardi_wake(tardi_context_t from);
/** Queues an edge of a watched pin for the app, with the current time. */
void tardi_edge(tardi_context_t from, uint32_t pin, bool level);
/**
 * Does the same for an interrupt that runs while the flash is busy, so it calls nothing. The caller holds the
 * port's lock, gives the port's time, and wakes the task.
 */
void tardi_edge_at(uint32_t pin, bool level, uint64_t now_us);
/** Tells the app that its UART has received bytes. */
void tardi_uart_received(tardi_context_t from);

/* Calls between C and the app. A name has 1 to 24 bytes. */

typedef struct {
  double a, b, c;
  /** The array that the app passed to callHostWith(). You may change it until your function returns. */
  uint8_t* bytes;
  uint32_t length;
} tardi_arguments_t;

/**
 * Lets the app call `function` with callHost(name, a, b, c). Register up to 16 functions before you start the
 * app. Those that the app declares with hostFunction() are in tardigrade-host.h, and need no registering.
 * The name is not copied. The function runs in Tardigrade's task, and must return well within a second.
 */
int tardi_register(const char* name, double (*function)(const tardi_arguments_t* arguments));

/**
 * Queues a call of the handler that the app has registered with onHostCall(name, handler). Any task or
 * interrupt may call this once the app is started. The name is not copied. Returns TARDI_NO_ROOM if TARDI_POSTS_MAX
 * calls are waiting, and TARDI_APP_STOPPED while the app is stopped. If the app has no handler of that name, the gateway gets the error COMMAND_UNKNOWN.
 */
int tardi_post(tardi_context_t from, const char* name, double a, double b, double c);

/**
 * Calls that handler now, and stores what it returns in `result`, which may be NULL. Call this between two
 * calls of tardi_poll(), from the same task. After tardi_start(), or inside a call from the app, it returns
 * TARDI_BUSY.
 */
int tardi_call(const char* name, double a, double b, double c, double* result);

#include "tardigrade-program.h"

#ifdef __cplusplus
}
#endif
