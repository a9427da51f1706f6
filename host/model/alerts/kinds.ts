/** The alerts that have no error code of their own, and what to say of those that have one. */
import type { Severity } from "../../../protocols/table.ts";
import { OBVIOUS_CAUSES } from "./obvious-causes.ts";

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
  cause:
    "The problem began at the same time on all these devices, so something that they share has probably failed.",
  advice: "Check their network switch, access point, hub or fuse.",
};

export const KINDS = {
  DEVICE_SILENT: {
    severity: "error",
    when:
      "a device has sent nothing for three of its usual intervals, or has disconnected, and a minute has " +
      "passed; while its interval is unknown, after a day; a pause that was reported counts as usual only " +
      "if it repeats",
    cause: "The device disconnected, so it has probably lost power or its network.",
    advice: "Check its power supply, then its cable or Wi-Fi.",
    together: SHARED,
  },
  DEVICE_FLAPPING: {
    severity: "warning",
    when: "a device that does not sleep disconnected five times in ten minutes",
    cause:
      "The device's connection is unstable. Likely causes are weak Wi-Fi, a loose cable, or a second device with the same id.",
    advice: "Move the device or the access point, and check that no other device uses the same id.",
    together: SHARED,
  },
  FIRMWARE_ROLLED_BACK: {
    severity: "error",
    when: 'a board has returned to its previous firmware by itself, as `"onCrashLoop": "rollback"` in app.json asks',
    cause: "The app failed repeatedly after its trial.",
    advice:
      "Read the device's errors, and revert the rollout if other devices run that release. The alert ends when the board takes its next update.",
  },
  CRASH_NEW: {
    severity: "warning",
    when: "a release has a crash that no earlier release of its app had; the alert ends a day after the crash's first time",
    cause: "The release has a new bug.",
    advice: "Run `tardi crashes` to see its units and its callers.",
  },
  RESTARTED: {
    severity: "critical",
    when: "a board crashed, or lost power three times in fifteen minutes",
    cause:
      "The board keeps losing power. Likely causes are a weak supply, a loose plug, or a motor that draws too much current.",
    advice: "Try another power supply and cable.",
  },
  APP_TRAP: {
    severity: "critical",
    when: "an app had a runtime error (a trap); the alert ends after five minutes without one",
    cause: OBVIOUS_CAUSES.APP_TRAP,
    advice: "Read the device's errors, and flash a corrected app.",
  },
  APP_ISOLATED: {
    severity: "critical",
    when: "a board has stopped restarting its app",
    cause: "The app failed repeatedly, so the board stopped it and set its outputs to their safe levels.",
    advice: "Read the device's errors, then send the command restart-app to start the app again.",
  },
  BATTERY_LOW: {
    severity: "warning",
    when:
      "a state of the class `battery` is true, or a percentage of that class is at `batteryLowPercent` " +
      "(10 %) or less for ten minutes; the latter alert ends ten points higher",
    cause: "The battery is nearly empty, or very cold.",
    advice: "Replace or charge the battery.",
  },
  BATTERY_DRAINING: {
    severity: "warning",
    when: "a battery's level has fallen three days in a row, and at that rate it is empty within seven days",
    cause: "The battery is worn out or no longer charged, or the device uses more power than it should.",
    advice:
      "Replace or charge the battery before that day. If it is new, check the device's signal and how often it sends.",
  },
  WATER_LEAK: {
    severity: "critical",
    when: "a state of the class `moisture` is true, unless its name says rain or soil",
    cause: "The sensor is wet.",
    advice: "Shut off the water, and look for the leak.",
  },
  HAZARD_UNREADABLE: {
    severity: "error",
    when: "a sensor for leaks, smoke or gas reports a value that is neither an alarm nor an all-clear",
    cause: "The gateway cannot tell whether this value is an alarm.",
    advice:
      "Check the sensor. If the value is normal, name it as `on` or `off` in its field under plain.rules.",
  },
  HAZARD_UNWATCHED: {
    severity: "warning",
    when:
      "the name or value of a state without a class, or of a metric of 0 and 1, suggests a leak, smoke or gas, " +
      "and no alert rule reads it; it is an error while the value may be an alarm",
    cause: "The device does not declare what this value means.",
    advice: "Give the state its class under meanings, or write an alert rule for it.",
  },
  SMOKE: {
    severity: "critical",
    when: "a state of the class `smoke` is true",
    cause: "There may be a fire.",
    advice: "Get everyone out, and call the fire brigade if there is a fire.",
  },
  GAS_LEAK: {
    severity: "critical",
    when: "a state of the class `gas` is true",
    cause: "Gas may be leaking.",
    advice: "Use no flames or switches. Get everyone out, and call the gas emergency service from outside.",
  },
  CARBON_MONOXIDE: {
    severity: "critical",
    when: "a state of the class `carbon_monoxide` is true",
    cause: "A heater, stove or engine may be giving off carbon monoxide, which has no smell.",
    advice: "Get everyone into fresh air, and call the emergency services.",
  },
  STACK_LOW: {
    severity: "warning",
    when: "a board has used 90 % of its stack",
    cause: "The app's function calls are deeply nested, and it will crash if they go deeper.",
    advice: "Remove recursion from the app.",
  },
  READING_STALE: {
    severity: "warning",
    when:
      "a regularly reported metric is missing for ten readings and five minutes, or for three readings " +
      "after its driver has reported an error, although the device is online",
    cause: "The device is online, but its sensor does not respond.",
    advice: "Check the sensor's wiring and power supply.",
  },
  READING_STUCK: {
    severity: "warning",
    when:
      "a temperature, humidity or pressure that normally varies has not changed for an hour, and for ten " +
      "times longer than ever before",
    cause: "This reading normally varies, so the sensor or its bus has probably hung.",
    advice: "Power-cycle the sensor, and replace it if this happens again.",
  },
  READING_IMPOSSIBLE: {
    severity: "warning",
    when: "three readings in a row are physically impossible, or are the -127 °C error value of a DS18B20",
    cause: "Such values come from a sensor that is disconnected, short-circuited or wet.",
    advice: "Check the sensor's wires.",
  },
  THRESHOLD: {
    severity: "error",
    when: "a reading stays beyond a rule's `above` or `below` limit for `forSeconds`",
    cause: OBVIOUS_CAUSES.THRESHOLD,
    advice: "Check what the sensor measures. If nothing is wrong there, change the rule in alerts.rules.",
  },
  RATE_OF_CHANGE: {
    severity: "error",
    when: "a reading changes faster than a rule's `risesPerMinute` or `fallsPerMinute` for `forSeconds`",
    cause: OBVIOUS_CAUSES.RATE_OF_CHANGE,
    advice: "Check what the sensor measures. If nothing is wrong there, change the rule in alerts.rules.",
  },
  BURN_RATE: {
    severity: "error",
    when:
      "a reading is out of limits 14.4 times as often as the rule's `objective` allows over one hour, or " +
      "6 times as often over six hours, and this continues",
    cause: "The reading is outside its limits too often. At this rate it will miss the monthly objective.",
    advice: "Check the reading's chart to see when it leaves its limits.",
  },
  STATE: {
    severity: "error",
    when: "a reported state has the value that a rule names for `forSeconds`",
    cause: OBVIOUS_CAUSES.STATE,
    advice: "Check the device. If nothing is wrong there, change the rule in alerts.rules.",
  },
  EVENT: {
    severity: "error",
    when: "a device sends the event that a rule names, or sends it `count` times within `withinSeconds`; an app's event of the severity error or critical needs no rule",
    cause: OBVIOUS_CAUSES.EVENT,
    advice: "Read the device's events with `tardi logs`.",
  },
  CONDITION: {
    severity: "error",
    when: "a rule's expression `when` is true for `forSeconds`",
    cause: OBVIOUS_CAUSES.CONDITION,
    advice: "Check the devices. If nothing is wrong there, change the rule in alerts.rules.",
  },
  VALUE_UNKNOWN: {
    severity: "error",
    when: "a rule, a computed value or an automation has no result for ten minutes, because an input is missing or stale",
    cause: "An input of the expression is missing or too old.",
    advice: "Check the device. If it reports only rarely, raise maxAgeSeconds.",
  },
  AUTOMATION_FAILED: {
    severity: "error",
    when: "a step of an automation fails, is skipped, or has not succeeded after 30 s",
    cause: "A device or the site was not available in time.",
    advice: "Check that the devices are in a safe state. The dashboard's page Automations shows each step.",
  },
  AUTOMATION_NOTICE: {
    severity: "warning",
    when: "an automation runs a step `notify`",
    cause: "An automation has sent this message.",
    advice: "The dashboard's page Automations shows the run.",
  },
  OUTPUT_DIFFERS: {
    severity: "error",
    when: "a device has not confirmed a decided value after a minute, or keeps another value",
    cause: "The device cannot be reached, or does not accept the value.",
    advice: "Check the device. To accept the value that it has, set the output to that value.",
  },
  OUTPUT_OVERRULED: {
    severity: "warning",
    when: "the site overrules head office, or an interlock overrules a decision",
    cause: "Two writers want different values.",
    advice: "The device's page shows both. If one is an interlock, the other applies again when it ends.",
  },
  OUTPUT_UNCERTAIN: {
    severity: "warning",
    when: "an output has changed unseen, a Modbus device has left a decided value, a request was given up, a timed decision was cut short, or a backup was restored",
    cause: "The gateway does not know all that was decided.",
    advice:
      "Set the output to the value that it should have, which ends this alert. If it follows a condition, the alert ends at its next switch, or after a day.",
  },
  SWITCH_TRIPPED: {
    severity: "error",
    when: "a board has switched a load off at its `maxOnMs`, until that switch is switched off or reset",
    cause: "The load has reached its longest on-time. Runs add up unless it rests between them.",
    advice: "Check the load. Then press Reset on the device's page, or run `tardi output reset DEVICE NAME`.",
  },
  SAVED_VALUE_UNFIT: {
    severity: "error",
    when: "outside a trial, an app cannot use a value that another version has saved, until it is set or fits again",
    cause:
      "Another version of the app has saved it. This version uses an earlier value or its default instead. If it was flashed by cable, its loads wait.",
    advice: "Set the value again, or install the version that has saved it.",
  },
  METRIC_UNIT_CHANGED: {
    severity: "warning",
    when: "for a week after a board's app has given a metric a unit that does not convert to its former one",
    cause: "The two units do not convert, so the old metric gets no more readings.",
    advice: "Give the new name to the rules, dashboards and reports that read the metric.",
  },
  SENSOR_REPLACED: {
    severity: "warning",
    when: "a device reports a sensor with a new address while an earlier one is missing, until a week after the old series has ended",
    cause: "A series follows its sensor's address, so the new sensor has begun a series of its own.",
    advice:
      "If it has replaced the missing sensor, give it that series with the button on the alert, or with the setting `plain.sensors`.",
  },
  REPLACEMENT_INCOMPLETE: {
    severity: "warning",
    when: "a new board lacks a calibration, a setting or a total of the one that it replaces, until a person has decided",
    cause: "The value may belong to the old board, or does not fit the new board's app.",
    advice:
      "Take the old value over or keep the new one, on the device's page or with `tardi device replaced DEVICE`. Or set or calibrate it again.",
  },
  GROUP_AT_RISK: {
    severity: "warning",
    when: "for a minute, a group of boards has no vote to spare, or only one board that can take its duty",
    cause: "A board of the group is off, is cut off from the line, or has declined the duty.",
    advice: "Repair or replace that board. The page of any board of the group shows its members.",
  },
  GROUP_DISAGREES: {
    severity: "warning",
    when: "for a minute, boards of one group that hear each other use different values for a shared setting",
    cause: "The app of a board does not accept the group's value, so that board goes on with another.",
    advice: "Set a value that the apps of all boards accept, or give all boards the same release.",
  },
  GROUP_UNSTABLE: {
    severity: "warning",
    when: "within an hour, the board on duty has lost the majority of its group three times, or one board has dropped off the line five times",
    cause:
      "A wire of the line is loose, the line is very noisy, or a board or the broker restarts again and again.",
    advice: "Check the terminals and the power of that board, and the line's termination and shield.",
  },
  GROUP_STOPPED: {
    severity: "critical",
    when: "for 20 s, a group of boards has no majority, no board has its duty, or none of its boards is online",
    cause: "Several boards of the group are off or have declined the duty, or their line is broken.",
    advice:
      "Check the power of the boards, their line and their loads. The page of any board of the group shows its members.",
  },
  INPUT_UNCONFIRMED: {
    severity: "info",
    when: "an interlock or a followed condition reads a state that its device has not reported since a gap; it is a warning if an interlock's load is on",
    cause:
      "The gateway may have missed a change, because it, its broker or a bridge was away. The last value holds until the device is overdue.",
    advice:
      "Make the device report, for example with its button. Or check it on the spot, and press Confirm on its page.",
  },
  BRIDGE_SETTING: {
    severity: "info",
    when: "an interlock reads a sensor that sleeps, and a setting keeps its bridge from answering for it after a gap",
    cause: "The bridge drops what it hears while the gateway is away, and cannot be asked for its cache.",
    advice: "Change that setting. Until then, each gap gives a warning while the interlock's load is on.",
  },
  INPUT_IN_DOUBT: {
    severity: "warning",
    when: "an output or an automation waits only because a value comes from a cache, a retained message, a backup or a late message",
    cause: "Only a live value starts a machine.",
    advice:
      "Check the sensor on the spot. If the value is right, press Confirm, or run `tardi device confirm DEVICE`. Its load may then start at once. If it is wrong, make the sensor change.",
  },
  RULE_IDLE: {
    severity: "warning",
    when: "an alert rule, a computed value or an automation can match no metric, state or event of any device for ten minutes",
    cause: "A name in the rule is misspelt, or its devices no longer exist.",
    advice: "Correct or remove the rule in alerts.rules.",
  },
  RULE_MISMATCH: {
    severity: "warning",
    when: "a rule compares or sets a value in a way that does not suit its type, unit or words, or has a comparison that is never or always true",
    cause: "The rule does not suit what its devices report.",
    advice:
      "Correct the rule, which stays in force as it is written. `tardi doctor` lists all such findings.",
  },
  GATEWAY_ABSENT: {
    severity: "warning",
    when: "a gateway starts, and no node of its site has run for five minutes or more; the alert ends after an hour, or when it is acknowledged",
    cause: "The gateway had no power or was not running, so no alert could be sent and no automation ran.",
    advice: "Check what the site looks after. To hear of the next outage while it lasts, set heartbeat.url.",
  },
  CLOCK_OFF: {
    severity: "warning",
    when: "a node's clock differs from the other nodes' clocks by more than 5 s (a minute if nodes keep no replicas)",
    cause:
      "The node probably cannot reach a time server. If most nodes agree on the time, it uses theirs for its readings.",
    advice: "Check `timedatectl` on that node.",
  },
  CLOCK_SET: {
    severity: "warning",
    when: "a gateway's clock is set by a minute or more, which moves the readings that it has timed",
    cause: "The machine started with a wrong time and has learnt the right one, or its clock is wrong now.",
    advice:
      "Check `timedatectl`. If the time is wrong, correct it before you restart the gateway, and the readings move back.",
  },
  BOARD_CLOCK_DIFFERS: {
    severity: "warning",
    when: "a board with a schedule, a daily amount or a clock chip keeps a time that is two minutes or more from the gateway's",
    cause:
      "One of the two clocks is wrong, and the gateway cannot show that a time server keeps its own right.",
    advice:
      "Check `timedatectl` on the gateway. The board follows a synchronised clock at once, and one that was set by hand after a day.",
  },
  CLOCK_DRIFT: {
    severity: "warning",
    when: "a device's timestamps are too far in the future for five minutes, or its live messages are older than its known states",
    cause: "The device's clock is ahead, or the gateway's clock was set back.",
    advice: "Check the gateway's clock, then restart the device.",
  },
  DISK_LOW: {
    severity: "warning",
    when: "for a minute, free disk space is below both 5 % and 2 GB, or is near the reserve that the gateway keeps free, which is usually at about 1 GB",
    cause:
      "The history, the log or another program is filling the disk. If that goes on, the oldest single readings are deleted early. Once the disk is full, no readings can be stored.",
    advice: "Free disk space, or lower store.history.maxMb and store.retentionMb.",
  },
  DISK_FILLING: {
    severity: "warning",
    when: "free disk space has fallen for a day, and is forecast to run out within seven days",
    cause: "The history, the log or another program keeps growing.",
    advice: "Free disk space, or lower store.history.maxMb and store.retentionMb.",
  },
  STORAGE_UNSAFE: {
    severity: "warning",
    when: "the gateway has run for five minutes with its data folder on temporary storage or on a network share",
    cause:
      "Devices forget what the gateway has acknowledged. Temporary storage is lost with its container or the power, and a network share makes file locks and memory-mapped files unsafe.",
    advice: "Run `tardi backup`, and restore it on a local disk or a named volume.",
  },
  MEMORY_LOW: {
    severity: "warning",
    when: "less than 5 % of the memory is available for two minutes",
    cause: "Other programs are using the memory, and the operating system may kill the gateway.",
    advice: "Use `top` to find what uses the memory, or add memory to the machine.",
  },
  PROCESSOR_SHORT: {
    severity: "warning",
    when: "for five minutes, the gateway's event loop is delayed by 250 ms, or the gateway uses 95 % of a CPU core",
    cause: "Other programs are using the CPU, or the CPU is throttled because it is too hot.",
    advice: "Use `top` to find what uses the CPU, or make devices send fewer, larger messages.",
  },
  FILES_LOW: {
    severity: "warning",
    when: "90 % of the allowed file handles are in use for a minute",
    cause: "Each connection needs a file handle. When none is left, no more devices can connect.",
    advice: "Raise LimitNOFILE in the gateway's systemd service.",
  },
  BOX_GONE: {
    severity: "error",
    when: "a node or the witness of a replicated site is unreachable for 40 s",
    cause:
      "The node has lost power or its network. The other nodes continue, but get no readings from " +
      "devices that can reach only that node.",
    advice:
      "Restart the node or repair the network. If the node is permanently lost, run `tardi cluster remove`.",
  },
  NO_MAJORITY: {
    severity: "critical",
    when: "a node cannot reach the site's replicated store for a minute; that node sends the alert itself",
    cause:
      "This node is partitioned from the others, or most of them are down. Commands, settings and forwarding wait for a majority.",
    advice: "Run `tardi cluster status` on this node, then repair the network or restart the other nodes.",
  },
  COPY_BEHIND: {
    severity: "warning",
    when: "a reachable node is more than 1 MB behind in replication, and has not caught up at all for ten minutes",
    cause: "The node's disk or network is too slow for the rate at which the site stores readings.",
    advice: "Check the node's disk and network, and the setting limits.catchUpKbPerSecond.",
  },
  ONE_COPY: {
    severity: "warning",
    when: "no other node has confirmed a write for five seconds",
    cause: "The other nodes are down, unreachable or out of disk space.",
    advice: "Run `tardi cluster status` to see which nodes are affected, and repair them.",
  },
  BROKER_UNREACHABLE: {
    severity: "error",
    when: "the connection to an external broker was lost",
    cause: "The broker is down, or the network to it has failed.",
    advice: "Start the broker, and test the connection with `tardi doctor`.",
  },
  FORWARD_BLOCKED: {
    severity: "warning",
    when: "the upstream broker accepts no messages for ten seconds, or messages may have been lost on their way",
    cause: "The upstream broker is unreachable or rejects the messages.",
    advice: "Check the network to the upstream broker, and test the connection with `tardi doctor`.",
  },
  OTLP_FAILED: {
    severity: "warning",
    when: "the OpenTelemetry (OTLP) receiver does not accept traces, logs or metrics",
    cause: "The OpenTelemetry receiver is unreachable or rejects the data. Readings are not affected.",
    advice: "Check `otlp.url`, `otlp.signals` and OTEL_EXPORTER_OTLP_HEADERS.",
  },
  CERTIFICATE_EXPIRING: {
    severity: "warning",
    when: "a server certificate expires soon",
    cause: "The certificate was not renewed, or the renewal wrote to different files.",
    advice: "Renew the certificate. The gateway reloads the files automatically.",
  },
  PLUGIN_TIMEOUT: {
    severity: "warning",
    when: "a plugin failed five times in five minutes; the same applies to PLUGIN_TRAP and the other plugin errors",
    cause:
      "The plugin does not return in time. It is stuck in a loop, or needs more time than its timeMs setting allows.",
    advice: "Fix the plugin, or go back to its previous version.",
  },
  SERVICE_DOWN: {
    severity: "error",
    when: "for 30 s, `tardi proxy` has paused all instances of a service, or knows of none",
    cause: "The service is stopped, overloaded or unreachable.",
    advice: "Check the service. The alert ends when an instance answers again.",
  },
  SERVICE_DEGRADED: {
    severity: "warning",
    when: "for 30 s, `tardi proxy` has paused some instances of a service",
    cause: "These instances are stopped, draining, failing or unreachable. The others serve the requests.",
    advice: "Check the instances, or remove them from the service's urls.",
  },
  CANARY_ROLLED_BACK: {
    severity: "warning",
    when: "`tardi proxy` has rolled a canary back",
    cause: "The new version failed more often than the stable one, or was slower.",
    advice: "Fix the new version, and then change or remove the route's canary.",
  },
  PROXY_DOWN: {
    severity: "error",
    when: "`tardi proxy` has given no sign of life for 90 s, and was not shut down",
    cause: "The proxy was killed, has crashed, or was not started after a power cut.",
    advice: "Start `tardi proxy` again.",
  },
  REPORT_NOT_SENT: {
    severity: "warning",
    when: "two attempts to mail a saved report have failed",
    cause: "The mail server is down or refuses an address, or the report cannot be calculated.",
    advice: "Correct the receiver or the report. The gateway tries again every 15 minutes.",
  },
  RECEIVER_FAILING: {
    severity: "warning",
    when: "notifications to an alert receiver have failed for five minutes",
    cause: "The receiver is down, or its address or password is wrong.",
    advice: "Correct alerts.receivers, and test the receivers with `tardi alerts test`.",
  },
} as const satisfies Readonly<Record<string, Kind>>;
