/** Moves objects with integer fields inside a box. */
import { samples, sizes } from "./input.ts";

export function run(): number {
  const { particles: count, steps } = sizes;
  const particles = [];
  for (let at = 0; at < 4 * count; at += 4)
    particles.push({
      x: samples[at],
      y: samples[at + 1],
      dx: samples[at + 2] >> 4,
      dy: -samples[at + 3] >> 4,
    });
  let hits = 0;
  for (let step = 0; step < steps; step++)
    for (const particle of particles) {
      particle.x += particle.dx;
      particle.y += particle.dy;
      if (particle.x < 0 || particle.x > 4095) {
        particle.dx = -particle.dx;
        hits++;
      }
      if (Math.abs(particle.y - 2048) > 2048) {
        particle.dy = -particle.dy;
        hits++;
      }
    }
  return hits;
}
