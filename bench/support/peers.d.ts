/** The little that the benchmarks use of peers that bring no types. */
declare module "opossum" {
  export default class CircuitBreaker<A extends readonly unknown[], R> {
    constructor(action: (...args: A) => Promise<R>, options: Readonly<Record<string, unknown>>);
    fire(...args: A): Promise<R>;
    shutdown(): void;
  }
}
declare module "hashring" {
  export default class HashRing {
    constructor(servers: readonly string[]);
    get(key: string): string;
  }
}
declare module "redlock" {
  export default class Redlock {
    constructor(clients: readonly unknown[]);
    lock(name: string, ttlMs: number): Promise<{ unlock(): Promise<void> }>;
  }
}

declare module "ml-isolation-forest" {
  export class IsolationForest {
    constructor(options: { nEstimators: number });
    train(points: readonly (readonly number[])[]): void;
    predict(points: readonly (readonly number[])[]): number[];
  }
}
