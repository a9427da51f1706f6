/** The sieve of Eratosthenes in an array of booleans. */
import { sizes } from "./input.ts";

export function run(): number {
  const limit = sizes.sieve;
  const isPrime = new Array<boolean>(limit).fill(true);
  let sum = 0;
  for (let n = 2; n < limit; n++) {
    if (!isPrime[n]) continue;
    sum += n;
    for (let multiple = n * n; multiple < limit; multiple += n) isPrime[multiple] = false;
  }
  return sum;
}
