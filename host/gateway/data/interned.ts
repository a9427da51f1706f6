/**
 * Lets equal descriptions share one object. A fleet has thousands of devices but few models, and a copy of
 * the same list of metrics for each device would take more memory than everything else that is known of it.
 */
/** When the remembered descriptions have this many characters as JSON, they are all forgotten. */
const CHARS_MAX = 1024 * 1024;

const known = new Map<string, unknown>();
let chars = 0;

/** Returns an earlier value with the same JSON if there is one. Nobody may change either value afterwards. */
export function interned<Value extends object>(value: Value): Value {
  const json = JSON.stringify(value);
  const earlier = known.get(json);
  if (earlier !== undefined) return earlier as Value;
  if (chars > CHARS_MAX) {
    known.clear();
    chars = 0;
  }
  known.set(json, value);
  chars += json.length;
  return value;
}
