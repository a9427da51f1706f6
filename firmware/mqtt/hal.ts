/**
 * What a board gives the MQTT client: a clock, its settings, and a byte stream such as a TCP or TLS
 * connection. No function may block. A cause is the negative of an error code. Addresses are in the client's
 * memory.
 */

/** Microseconds since boot. They never go back. */
export declare function hal_now_us(): u64;
export declare function hal_random(): u32;

/**
 * Copies a setting (see settings.ts) if it fits into `capacity` bytes. Returns its whole length, or -1 if it
 * is not set.
 */
export declare function hal_mqtt_setting(which: u32, ptr: usize, capacity: i32): i32;

/** Starts to connect. `host` ends with a zero byte. Returns 0 or a cause. */
export declare function hal_stream_open(host: usize, port: u32, isTls: u32): i32;
/** Returns the count of bytes, which is 0 while none have arrived, or a cause. */
export declare function hal_stream_read(ptr: usize, capacity: i32): i32;
/** Returns the count of bytes that it took, which is 0 while it is connecting or full, or a cause. */
export declare function hal_stream_write(ptr: usize, length: i32): i32;
/** Is called once after each hal_stream_open(), also if that failed. */
export declare function hal_stream_close(): void;

/** Reports 0 when the client is connected, or the error code for which a connection or an attempt ended. */
export declare function hal_mqtt_status(code: u32): void;
/** Reports a refused subscription, a skipped message, or the remedy that has brought the radio back. */
export declare function hal_mqtt_warning(code: u32): void;
/** Delivers a message from the gateway. */
export declare function hal_mqtt_message(ptr: usize, length: i32): void;
/** Delivers a message on one of the app's topics, within their limits. The payload follows the topic. */
export declare function hal_mqtt_topic(topic: usize, topicLength: i32, payloadLength: i32): void;
