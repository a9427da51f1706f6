/** What we use of it. Its own types need a browser's, and its main file a bundler. */
declare module "esptool-js/bundle.js" {
  export class Transport {
    constructor(device: object);
    trace: (message: string) => void;
    disconnect(): Promise<void>;
  }
  export class ESPLoader {
    constructor(options: { transport: Transport; baudrate: number; terminal: object });
    readonly chip: {
      readonly CHIP_NAME: string;
      readonly IMAGE_CHIP_ID?: number;
      readMac(loader: ESPLoader): Promise<string>;
    };
    readonly IS_STUB: boolean;
    main(): Promise<string>;
    detectFlashSize(): Promise<string | undefined>;
    eraseFlash(): Promise<unknown>;
    flashSizeBytes(size: string): number;
    writeFlash(options: object): Promise<void>;
    flashMd5sum(address: number, bytes: number): Promise<string>;
    after(mode: "hard_reset"): Promise<void>;
  }
}
