/** The alerts that have no error code of their own, and what to say of those that have one. */
import type { Severity } from "../../../../protocols/table.ts";

export interface Kind {
  readonly severity: Severity;
  /** For the reference. */
  readonly when: string;
  /** Unless the watch knows better. */
  readonly cause: string;
  readonly advice: string;
  /** Where several devices have it at once. */
  readonly together?: Pick<Kind, "cause" | "advice">;
}

const SHARED = {
  cause: "It began at the same time for all, so something that they share has failed.",
  advice: "Check their switch, access point, hub or fuse.",
};

export const KINDS = {
  DEVICE_SILENT: {
    severity: "error",
    when: "not heard for three of its usual pauses, or its connection ended, and a minute has passed; a day while its rhythm is unknown",
    cause: "Its connection ended: it has lost its power or its network.",
    advice: "Check its power supply, then its cable or Wi-Fi.",
    together: SHARED,
  },
  DEVICE_FLAPPING: {
    severity: "warning",
    when: "its connection ended five times in ten minutes, and it is no sleeper",
    cause: "Its link is unsteady: weak Wi-Fi, a loose cable, or a second device with the same id.",
    advice: "Move it or the access point, and check that no other device has its id.",
    together: SHARED,
  },
  RESTARTED: {
    severity: "critical",
    when: "a board crashed, or lost its power three times in fifteen minutes",
    cause: "Its power fails again and again: a weak supply, a loose plug, or a motor that draws too much.",
    advice: "Give it another power supply and cable.",
  },
  APP_TRAP: {
    severity: "critical",
    when: "an app trapped; ends after five minutes without",
    cause: "A bug in the app.",
    advice: "Read the device's errors, and flash a corrected app.",
  },
  APP_ISOLATED: {
    severity: "critical",
    when: "a board leaves its app stopped",
    cause: "The app failed again and again; its outputs are at their safe levels.",
    advice: "Read the device's errors; the command restart-app starts it.",
  },
  BATTERY_LOW: {
    severity: "warning",
    when: "the metric `battery` is at 10 % or less for ten minutes; ends above 20 %",
    cause: "The battery is nearly empty, or very cold.",
    advice: "Change or charge it.",
  },
  STACK_LOW: {
    severity: "warning",
    when: "a board has used 90 % of its stack",
    cause: "Its app calls deeply, and traps when it goes deeper.",
    advice: "Take recursion out of the app.",
  },
  READING_STALE: {
    severity: "warning",
    when: "a steady temperature, humidity or pressure misses ten readings and five minutes, while its device speaks",
    cause: "The device speaks, and its sensor does not answer.",
    advice: "Check the sensor's wires and supply.",
  },
  READING_STUCK: {
    severity: "warning",
    when: "such a reading, which used to change all the time, is the same for an hour and ten times as long as ever",
    cause: "It used to change all the time: the sensor or its bus hangs.",
    advice: "Cut the sensor's power for a moment; replace it if that happens again.",
  },
  READING_IMPOSSIBLE: {
    severity: "warning",
    when: "three readings in a row that nature rules out, or a DS18B20's -127 °C",
    cause: "A sensor that is cut off, shorted or wet gives such values.",
    advice: "Check the sensor's wires.",
  },
  THRESHOLD: {
    severity: "error",
    when: "a rule's `above` or `below` is passed for `forSeconds`",
    cause: "The reading has left the bounds of a rule.",
    advice: "Look at what it measures; if all is well there, change the rule in alerts.rules.",
  },
  RATE_OF_CHANGE: {
    severity: "error",
    when: "the same of `risesPerMinute` or `fallsPerMinute`",
    cause: "The reading changes faster than a rule allows.",
    advice: "Look at what it measures; if all is well there, change the rule in alerts.rules.",
  },
  BURN_RATE: {
    severity: "error",
    when: "a rule's `objective` is missed 14.4 times as often as allowed over an hour, or 6 times over six, and still is",
    cause: "The reading is out of bounds too often; going on so, it misses the month's objective.",
    advice: "Look in its chart for when it leaves the bounds.",
  },
  RULE_IDLE: {
    severity: "warning",
    when: "a rule fits no metric of any device for ten minutes",
    cause: "A name in it is misspelt, or its devices are gone.",
    advice: "Correct or remove it in alerts.rules.",
  },
  CLOCK_OFF: {
    severity: "warning",
    when: "a box's clock is more than a minute from the others'",
    cause: "It reaches no time server; what it stores stands at a wrong time.",
    advice: "Check `timedatectl` on that box.",
  },
  CLOCK_DRIFT: {
    severity: "warning",
    when: "the stamps of a device are too far ahead for five minutes",
    cause: "Its clock runs ahead, or the gateway's was set back.",
    advice: "Check the gateway's clock, then restart the device.",
  },
  DISK_LOW: {
    severity: "warning",
    when: "less than 5 % and 2 GB, or than 100 MB, are free for a minute",
    cause: "History, the log or another program fills the disk. Once it is full, nothing is stored.",
    advice: "Free space, or lower store.history.rawDays and store.retentionMb.",
  },
  MEMORY_LOW: {
    severity: "warning",
    when: "less than 5 % of the memory are available for two minutes",
    cause: "Other programs take the memory; the system may end the gateway.",
    advice: "Find who takes it with `top`, or give the box more.",
  },
  PROCESSOR_SHORT: {
    severity: "warning",
    when: "the gateway waits 250 ms for its turn, or takes 95 % of a core, for five minutes",
    cause: "Other programs take the processor, or it is throttled by heat.",
    advice: "Find who takes it with `top`; let devices send fewer, larger messages.",
  },
  FILES_LOW: {
    severity: "warning",
    when: "90 % of the file handles are open for a minute",
    cause: "Each connection takes a handle; without one, no device can connect.",
    advice: "Raise LimitNOFILE of the service.",
  },
  BOX_GONE: {
    severity: "error",
    when: "a node or the witness of a site with copies is unreachable for 40 s",
    cause:
      "It has lost its power or its network. The other nodes go on, but do not hear the devices that reach only that node.",
    advice: "Start it again or repair the network. If it is gone for good, run `tardi cluster remove`.",
  },
  NO_MAJORITY: {
    severity: "critical",
    when: "the site's store does not answer a node for a minute; the node sends this by itself",
    cause:
      "This node is partitioned from the others, or most of them are down. Commands, settings and forwarding wait for a majority.",
    advice: "Run `tardi cluster status` there, and bring the network or the other nodes back.",
  },
  COPY_BEHIND: {
    severity: "warning",
    when: "a box that is heard lacks more than 1 MB, and gains nothing for ten minutes",
    cause: "Its disk or its link is slower than the site stores.",
    advice: "Check both, and limits.catchUpKbPerSecond.",
  },
  ONE_COPY: {
    severity: "warning",
    when: "no second disk has taken anything for five seconds",
    cause: "The other boxes are gone, cut off or full.",
    advice: "Look after them; `tardi cluster status` says which.",
  },
  BROKER_UNREACHABLE: {
    severity: "error",
    when: "the connection to an external broker ended",
    cause: "The broker is down, or the network to it.",
    advice: "Start it; `tardi doctor` tries to log in.",
  },
  FORWARD_BLOCKED: {
    severity: "warning",
    when: "the other broker takes nothing for ten seconds",
    cause: "The other broker is away, or refuses.",
    advice: "Check the uplink; `tardi doctor` tries to log in.",
  },
  OTLP_FAILED: {
    severity: "warning",
    when: "the OTLP receiver takes no traces, logs or metrics",
    cause: "It is away, or refuses. Readings are not affected.",
    advice: "Check `otlp.url`, `otlp.signals` and OTEL_EXPORTER_OTLP_HEADERS.",
  },
  CERTIFICATE_EXPIRING: {
    severity: "warning",
    when: "a server's certificate is near its end",
    cause: "Its renewal did not run, or wrote other files.",
    advice: "Renew it; the gateway takes up the new files by itself.",
  },
  PLUGIN_TIMEOUT: {
    severity: "warning",
    when: "a plugin failed five times in five minutes; PLUGIN_TRAP and others alike",
    cause: "It does not return in time: it runs in a loop, or needs more than its timeMs.",
    advice: "Correct the plugin, or go back to its last version.",
  },
  RECEIVER_FAILING: {
    severity: "warning",
    when: "a receiver takes nothing for five minutes",
    cause: "It is down, or its address or password is wrong.",
    advice: "Correct alerts.receivers; `tardi alerts test` tries each.",
  },
} as const satisfies Readonly<Record<string, Kind>>;
