/** Builds and runs test/fixtures/product: a C program under a stand-in for MCUboot, on QEMU's Cortex-M3. */
import { readdirSync, readFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { cacheFolder, digestOf } from "../../../boards/toolchain/cache/cache.ts";
import { type AppComponent, buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { writeComponent } from "../../../boards/toolchain/component/files.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { MPS2_COMMAND, type QemuBoard, qemuBoard } from "../boards/qemu-board.ts";
import { cachedOnce } from "../build-once.ts";
import { KEY } from "../updates/releases.ts";
import { FIXTURES, MACHINES, STRICT } from "./programs.ts";
import { signedImage } from "./signed-image.ts";

export const PRODUCT_APP = join(FIXTURES, "../apps/product/app.ts");
export const PRODUCT_BOARD = "cold-room@m3";

/** These follow product.c and chip.h. */
const ORDERS = [
  ...["well", "fault", "assert", "bad pointer", "hang", "fault in a callback"],
  ...["interrupt in a callback", "thread in a callback", "hang in a callback"],
] as const;
const FLAWS = ["none", "faults at once", "faults later", "is unhealthy"] as const;
const WORDS = [
  ...["order", "times", "speed", "cutAt", "operations", "boots", "swaps", "misuses"],
  ...["resetCause", "isUnhealthy", "firstTarget", "hold", "written"],
] as const;
const AT = { primary: 0x1_0000, ram: 0x10_0000, kept: 0x1f_0000, chip: 0x20_0000 };
const INPUT_BYTES = 0x1_0000;

export type Order = (typeof ORDERS)[number];
/** MCUboot's "swap using offset" wants an update one sector into its slot. The other modes are alike for a program. */
export type SwapMode = "offset" | "move";

export interface FirmwareOptions {
  readonly name?: string;
  readonly flaw?: (typeof FLAWS)[number];
  readonly mode?: SwapMode;
  readonly hasApp?: boolean;
}

export interface ProductFirmware {
  /** The paths of the signed image and of the ELF file. */
  readonly bin: string;
  readonly elf: string;
  readonly image: Uint8Array;
}

const PRODUCT = join(FIXTURES, "../product");
const MCUBOOT_HEADERS = ["bootutil/bootutil_public.h", "sysflash/sysflash.h"];
const GCC = "arm-none-eabi-gcc";
const FLAGS = [
  ...MACHINES["cortex-m3"].flags,
  ...STRICT,
  "-g",
  "-Og",
  "-ffunction-sections",
  "-fdata-sections",
];
const DRIVERS = [join(FIXTURES, "cortex-m3.c"), join(PRODUCT, "chip.c"), join(PRODUCT, "slots.c")];
const LINKED = [
  ...FLAGS,
  `-I${FIXTURES}`,
  `-I${PRODUCT}`,
  ...DRIVERS,
  "-nostartfiles",
  "-Wl,--gc-sections,-e,0",
];

/** Returns text such as "product.c:31", for the line that ends in this comment. */
export function placeIn(comment: string): string {
  const lines = readFileSync(join(PRODUCT, "product.c"), "utf8").split("\n");
  return `product.c:${lines.findIndex((line) => line.endsWith(`// ${comment}`)) + 1}`;
}

const exported = new Map<boolean, Promise<AppComponent>>();
export function productComponent(hasApp = true): Promise<AppComponent> {
  return exported.getOrInsertComputed(hasApp, () =>
    buildAppComponent(hasApp ? PRODUCT_APP : undefined, "cmake", { key: KEY.publicKey }),
  );
}

/** Returns the folder of the exported component, with its objects. */
async function compiledComponent(hasApp: boolean): Promise<string> {
  const { files } = await productComponent(hasApp);
  const key = digestOf(["product", ...FLAGS, ...[...files].flat()]);
  await cachedOnce(key, [], async (folder) => {
    await writeComponent(folder, files);
    await run(
      GCC,
      [...FLAGS, "-c", ...[...files.keys()].filter((path) => /^src\/.*\.c$/.test(path))],
      folder,
    );
  });
  return join(cacheFolder(), key);
}
const components = new Map<boolean, Promise<string>>();

async function linked(
  args: readonly string[],
  finish: (code: Buffer) => Uint8Array,
): Promise<ProductFirmware> {
  const sources = [FIXTURES, PRODUCT].flatMap((folder) =>
    readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter((one) => one.isFile())
      .map((one) => readFileSync(join(one.parentPath, one.name))),
  );
  const key = digestOf([...LINKED, ...args, ...sources]);
  const [image] = await cachedOnce(key, ["program.bin"], async (folder) => {
    await writeComponent(
      folder,
      new Map(MCUBOOT_HEADERS.map((path) => [path, '#include "mcuboot-api.h"\n'])),
    );
    await run(GCC, [...LINKED, "-I.", ...args, "-lm", "-o", "program.elf"], folder);
    await run("arm-none-eabi-objcopy", ["-O", "binary", "program.elf", "code"], folder);
    await writeFile(join(folder, "program.bin"), finish(readFileSync(join(folder, "code"))));
  });
  const folder = join(cacheFolder(), key);
  return { bin: join(folder, "program.bin"), elf: join(folder, "program.elf"), image: image as Uint8Array };
}

const modeFlags = (mode: SwapMode): string[] => (mode === "offset" ? ["-DMCUBOOT_SWAP_USING_OFFSET"] : []);

export async function productFirmware(
  version: string,
  { name = "cold-room", flaw = "none", mode = "offset", hasApp = true }: FirmwareOptions = {},
): Promise<ProductFirmware> {
  const folder = await components.getOrInsertComputed(hasApp, compiledComponent);
  const objects = readdirSync(folder).flatMap((file) => (file.endsWith(".o") ? join(folder, file) : []));
  return linked(
    [
      ...[`-DNAME="${name}"`, `-DVERSION="${version}"`, `-DFLAW=${FLAWS.indexOf(flaw)}`, ...modeFlags(mode)],
      ...[
        `-I${folder}/include`,
        join(PRODUCT, "product.c"),
        join(folder, "port/tardi-mcuboot.c"),
        ...objects,
      ],
      ...[`-T${join(PRODUCT, "product.ld")}`, "-Wl,--build-id"],
    ],
    signedImage,
  );
}

export class Product {
  readonly board: QemuBoard;
  #written = 0;

  private constructor(board: QemuBoard) {
    this.board = { ...board, write: (bytes) => this.#receive(bytes) };
    board.onBytes = (bytes) => this.board.onBytes(bytes);
  }

  /** Returns a board from the factory, which is not yet powered. */
  static async flashed(
    { image }: ProductFirmware,
    { mode = "offset" as SwapMode, speed = 1 } = {},
  ): Promise<Product> {
    const layout = [`-T${join(FIXTURES, "machine.ld")}`, "-Wl,--defsym=MEMORY_START=0x21000000"];
    const loader = await linked(
      [join(PRODUCT, "boot-loader.c"), ...modeFlags(mode), ...layout],
      (code) => code,
    );
    const flash = Buffer.alloc(AT.ram, 0xff);
    flash.set(loader.image);
    flash.set(image, AT.primary);
    const product = new Product(
      qemuBoard({
        name: "cortex-m3",
        command: MPS2_COMMAND,
        parts: [{ offset: 0, bytes: Uint8Array.from(flash) }],
        atPowerOn: [
          { offset: AT.kept, bytes: new Uint8Array(0x1_0000).fill(0x5a) },
          { offset: wordAt("resetCause"), bytes: new Uint8Array(4) },
        ],
        pinsAt: 0,
      }),
    );
    product.set("speed", speed);
    return product;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.board.close();
  }

  get(word: (typeof WORDS)[number]): number {
    return this.board.readMemory(wordAt(word), 4).readUInt32LE();
  }
  set(word: (typeof WORDS)[number], value: number): void {
    this.board.writeMemory({ offset: wordAt(word), bytes: new Uint8Array(Uint32Array.of(value).buffer) });
  }

  /** The program fails in this way in so many boots. */
  order(order: Order, times = 1): void {
    this.set("order", ORDERS.indexOf(order));
    this.set("times", times);
  }

  /** The version of the firmware in the primary slot. */
  get version(): string | undefined {
    return /tardigrade version=([^\0]*)/.exec(this.flash().toString("latin1", AT.primary))?.[1];
  }

  flash(): Buffer {
    return this.board.readMemory(0, AT.ram);
  }

  #receive(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const start = this.#written % INPUT_BYTES;
      const piece = Uint8Array.from(bytes.subarray(at, at + INPUT_BYTES - start));
      this.board.writeMemory({ offset: wordAt("written") + 4 + start, bytes: piece });
      at += piece.length;
      this.#written += piece.length;
    }
    this.set("written", this.#written);
  }
}

function wordAt(word: (typeof WORDS)[number]): number {
  return AT.chip + 4 * WORDS.indexOf(word);
}
