/** Units as people write them. */

/** What people write where UCUM writes something else. */
const UNITS: Readonly<Record<string, string>> = {
  Cel: "°C",
  deg: "°",
  "[degF]": "°F",
  "[in_i'Hg]": "inHg",
  "[cft_i]": "ft³",
  "1": "",
};

export function unitText(unit: string): string {
  return (
    UNITS[unit] ??
    unit
      .replace(/\[([a-z\d]+)(?:_i|_us)?\]/gi, "$1")
      .replace(/\bu(?=[gmsASVW]\b)/g, "µ")
      .replace(/(?<=\b[ckm]?[ms])[23]\b/g, (power) => (power === "2" ? "²" : "³"))
      .replace(/Ohm\b/, "Ω")
      .replace(/(?<=[a-z])\.(?=[a-z])/gi, "")
  );
}
