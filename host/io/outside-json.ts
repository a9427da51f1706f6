/**
 * Reads JSON that another program has sent. Deep nesting would overflow the stack of whatever walks it later.
 */

export const JSON_DEPTH_MAX = 64;
const [QUOTE, BACKSLASH, OPENING, CLOSING] = [0x22, 0x5c, 0x7b, 0x7d];
/** Square brackets differ from curly ones only in this bit. */
const CURLY_BIT = 0x20;

/** Throws a SyntaxError, also for JSON that is nested too deeply. The caller limits the size. */
export function parseOutsideJson(text: string, reviver?: Parameters<typeof JSON.parse>[1]): unknown {
  // Most payloads are one flat object.
  if (text.indexOf("{", 1) < 0 && text.indexOf("[", 1) < 0) return JSON.parse(text, reviver);
  for (let at = 0, depth = 0, isInText = false; at < text.length; at += 1) {
    const unit = text.charCodeAt(at);
    if (unit === BACKSLASH) at += 1;
    else if (unit === QUOTE) isInText = !isInText;
    else if (!isInText)
      depth += Number((unit | CURLY_BIT) === OPENING) - Number((unit | CURLY_BIT) === CLOSING);
    if (depth > JSON_DEPTH_MAX) throw new SyntaxError(`It has more than ${JSON_DEPTH_MAX} levels.`);
  }
  return JSON.parse(text, reviver);
}
