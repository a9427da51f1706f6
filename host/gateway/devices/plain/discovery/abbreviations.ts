/**
 * Expands the abbreviated keys of Home Assistant's discovery messages. Only the keys that the gateway reads
 * are listed. The last words of a key, such as `stat_t`, are abbreviated in the same way everywhere.
 */
import { fieldsOf, type Json } from "../payload.ts";

const WHOLE = new Map(
  Object.entries({
    avty: "availability",
    avty_mode: "availability_mode",
    cmps: "components",
    cns: "connections",
    cmd_off_tpl: "command_off_template",
    cmd_on_tpl: "command_on_template",
    dev: "device",
    dev_cla: "device_class",
    ids: "identifiers",
    p: "platform",
    pl: "payload",
    pl_avail: "payload_available",
    pl_not_avail: "payload_not_available",
    pl_cls: "payload_close",
    pl_lock: "payload_lock",
    pl_off: "payload_off",
    pl_on: "payload_on",
    pl_open: "payload_open",
    pl_osc_off: "payload_oscillation_off",
    pl_osc_on: "payload_oscillation_on",
    pl_prs: "payload_press",
    pl_stop: "payload_stop",
    pl_unlk: "payload_unlock",
    stat_cla: "state_class",
    stat_clsd: "state_closed",
    stat_closing: "state_closing",
    stat_locked: "state_locked",
    stat_off: "state_off",
    stat_on: "state_on",
    stat_open: "state_open",
    stat_opening: "state_opening",
    stat_stopped: "state_stopped",
    stat_unlocked: "state_unlocked",
    stype: "subtype",
    sw: "sw_version",
    t: "topic",
    temp_unit: "temperature_unit",
    uniq_id: "unique_id",
    unit_of_meas: "unit_of_measurement",
    hum_state_tpl: "target_humidity_state_template",
    ops: "options",
    bri_scl: "brightness_scale",
    clr_temp_k: "color_temp_kelvin",
    max_hum: "max_humidity",
    min_hum: "min_humidity",
    max_k: "max_kelvin",
    min_k: "min_kelvin",
    max_mirs: "max_mireds",
    min_mirs: "min_mireds",
    pos_clsd: "position_closed",
    pos_open: "position_open",
    pr_modes: "preset_modes",
    spd_rng_max: "speed_range_max",
    spd_rng_min: "speed_range_min",
  }),
);

/** The words of the keys that end in `_t` or `_tpl`. */
const WORDS = new Map(
  Object.entries({
    t: "topic",
    tpl: "template",
    act: "action",
    avty: "availability",
    bri: "brightness",
    clr: "color",
    cmd: "command",
    curr: "current",
    hi: "high",
    hum: "humidity",
    lo: "low",
    lrst: "last_reset",
    osc: "oscillation",
    pct: "percentage",
    pos: "position",
    pr: "preset",
    stat: "state",
    temp: "temperature",
    val: "value",
  }),
);

export function expanded(config: Json | undefined): Record<string, Json> {
  return Object.fromEntries(Object.entries(fieldsOf(config)).map(([key, value]) => [longKey(key), value]));
}

function longKey(key: string): string {
  const whole = WHOLE.get(key);
  if (whole !== undefined || !/_(?:t|tpl)$/.test(key)) return whole ?? key;
  const long = key
    .split("_")
    .map((word) => WORDS.get(word) ?? word)
    .join("_");
  return long.replace(/^humidity_/, "target_humidity_").replace("color_temperature", "color_temp");
}
