/**
 * The frames of `tardi wifi change`, which travel on a board's topics `down` and `up`. A gateway only passes
 * them on. Their ends are host/client/wifi-seal.ts and firmware/ports/vendor/remote-wifi.c.
 *
 *   header   0xff, with which no CBOR begins │ action or state │ nonce 16, which the answer repeats
 *   ask      nothing more
 *   piece    offset u16 │ part of the encrypted settings
 *   try      id 16 │ length u16 │ seconds u16 │ tag 32
 *   keep     tag 32
 *   answer   ticket 16 │ fingerprint 32 │ id of the last change 16 │ reason 24 │ tag 32
 *
 * Numbers have their lowest byte first. In the first three states, an answer has only its header.
 */
export const WIFI_ACTIONS = ["ask", "piece", "try", "keep"] as const;
export type WifiAction = (typeof WIFI_ACTIONS)[number];

export const WIFI_STATES = [
  "unsupported",
  "without TLS",
  "without password",
  "ready",
  "switching",
  "trying",
  "returning",
] as const;
export type WifiState = (typeof WIFI_STATES)[number];

export const FRAME_MARK = 0xff;
export const NONCE_AT = 2;
export const HEADER_BYTES = 18;
export const ANSWER_BYTES = 138;
/** How long a gateway waits for the answer to one frame. */
export const FRAME_MS = 4000;

export function isWifiAnswer(bytes: Uint8Array): boolean {
  return bytes[0] === FRAME_MARK && (bytes.length === HEADER_BYTES || bytes.length === ANSWER_BYTES);
}
