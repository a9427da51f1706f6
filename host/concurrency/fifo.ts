/** A queue within one thread, on a ring that grows; its users bound it. Array.shift() copies long arrays. */
export class Fifo<Item> {
  #items: (Item | undefined)[] = [undefined, undefined];
  #head = 0;
  #count = 0;

  get count(): number {
    return this.#count;
  }

  push(item: Item): void {
    if (this.#count === this.#items.length) this.#grow();
    this.#items[(this.#head + this.#count) & (this.#items.length - 1)] = item;
    this.#count += 1;
  }

  shift(): Item | undefined {
    if (this.#count === 0) return undefined;
    const item = this.#items[this.#head];
    this.#items[this.#head] = undefined;
    this.#head = (this.#head + 1) & (this.#items.length - 1);
    this.#count -= 1;
    return item;
  }

  #grow(): void {
    const items = this.#items;
    this.#items = items.slice(this.#head).concat(items.slice(0, this.#head), items.fill(undefined));
    this.#head = 0;
  }
}
