/** Parses PEM, including the one-line form of properties files, with spaces instead of newlines. */

export interface PemBlock {
  /** `CERTIFICATE`, `PRIVATE KEY` and others. */
  readonly label: string;
  readonly text: string;
}

const blockPattern = /-----BEGIN ([A-Z0-9 ]+)-----([^-]*(?:-(?!----END)[^-]*)*)-----END \1-----/g;

export function pemBlocks(text: string): readonly PemBlock[] {
  return [...text.matchAll(blockPattern)].map(([whole, label, body]) => ({
    label: label!,
    // A body with headers (`DEK-Info: ...`) needs its lines.
    text: body!.includes(':') ? `${whole}\n` : pemText(label!, body!.replace(/\s+/g, '')),
  }));
}

/** @param body  Base64 without line ends. */
export function pemText(label: string, body: string): string {
  const lines = body.match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}
