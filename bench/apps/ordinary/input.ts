/** The input of all programs, which is prepared before the measurement. */

/** The sizes are settings in JSON, so the compiler does not even know that they are numbers. */
export const sizes: Record<string, number> = JSON.parse(`{
  "samples": 256, "sieve": 1500, "window": 5, "loads": 7, "slew": 900, "particles": 40, "steps": 30,
  "measurements": 64, "records": 200, "fractions": 20, "lines": 40, "channels": 8, "names": 100, "events": 512
}`);

/** These are readings of 12 bits. */
export const samples: number[] = [];

let seed = 1;
for (let count = 0; count < sizes.samples; count++) {
  seed = (seed * 75 + 74) % 65537;
  samples.push(seed % 4096);
}
