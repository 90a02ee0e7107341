/** Lets the browser save a file. A plain link to the node would not send the token. */
export function download(name: string, content: Blob): void {
  const href = URL.createObjectURL(content)
  Object.assign(document.createElement('a'), { href, download: name }).click()
  setTimeout(() => {
    URL.revokeObjectURL(href)
  }, 60_000) // no event tells when the browser has read the blob
}
