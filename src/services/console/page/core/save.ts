/** Hands text to the user, by the clipboard or as a file. */

export async function copyText(text: string): Promise<void> {
  if (isSecureContext) return navigator.clipboard.writeText(text);
  // Over plain HTTP, beyond localhost, browsers offer only the older interface.
  const onCopy = (event: ClipboardEvent): void => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', onCopy, { once: true });
  document.execCommand('copy');
}

export function saveFile(name: string, parts: BlobPart[]): void {
  const anchor = document.createElement('a');
  // This type keeps a browser from rendering users' data.
  anchor.href = URL.createObjectURL(new Blob(parts, { type: 'application/octet-stream' }));
  anchor.download = name;
  anchor.click();
  // No event says when the browser has read the blob.
  setTimeout(() => URL.revokeObjectURL(anchor.href), 60_000);
}
