/** Checks the sentences of a GPS receiver, and reads their fields. */
import { samples, sizes } from "./input.ts";

function checksum(sentence: string, end: number): number {
  let sum = 0;
  for (let at = 1; at < end; at++) sum ^= sentence.charCodeAt(at);
  return sum;
}

const sentences: string[] = [];
for (let at = 0; at < sizes.fractions; at++) {
  const sample = samples[at];
  const text = `$GPGGA,${100000 + sample},4807.${1000 + sample},N,01131.0000,E,1,${sample % 13},0.9,${sample},M,46.9,M,,`;
  sentences.push(`${text}*${checksum(text, text.length).toString(16).padStart(2, "0")}`);
}

export function run(): number {
  let sum = 0;
  for (const sentence of sentences) {
    const star = sentence.indexOf("*");
    if (!sentence.startsWith("$") || star < 0) continue;
    if (parseInt(sentence.slice(star + 1), 16) !== checksum(sentence, star)) continue;
    const fields = sentence.slice(1, star).split(",");
    if (fields[0] !== "GPGGA" || parseInt(fields[7], 10) < 4) continue;
    sum += parseInt(fields[1].slice(4, 6), 10) + parseInt(fields[9], 10) + (fields[3] === "N" ? 1 : 0);
  }
  return sum;
}
