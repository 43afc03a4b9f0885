/** The package has no types, and those of DefinitelyTyped lack the options of version 7. */
declare module 'html-encoding-sniffer' {
  export default function sniff(
    bytes: Uint8Array,
    options: { xml?: boolean; defaultEncoding?: string; maxPrescanBytes?: number },
  ): string
}
