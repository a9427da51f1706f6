/**
 * Makes text safe for a terminal. Names, labels and log lines come from devices and from other people. With
 * a control character in them, they could clear the screen, hide a line or write to the clipboard.
 */

/** Control characters except tab and line ends, and the characters that change the direction of text. */
const UNSAFE = /(?![\t\n]|\r\n)[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu;

/** Writes each unsafe character as `\u001b` and the like. JSON text stays valid, and keeps its meaning. */
export function escapeControls(text: string): string {
  return text.replace(UNSAFE, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
