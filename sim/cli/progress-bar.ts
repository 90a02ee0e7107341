import { Presets, SingleBar } from 'cli-progress'

/** Creates a progress bar on stderr, which `stop` erases. Without a terminal, it prints a line every two seconds. */
export const createProgressBar = (unit: string): SingleBar =>
  new SingleBar(
    {
      format: `{bar} {value}/{total} ${unit}, {status}`,
      barsize: 24,
      clearOnComplete: true,
      noTTYOutput: true,
      // Despite its name, this option makes cli-progress truncate long lines. By default it disables line wrapping in
      // the terminal instead, and wrapping would stay disabled after Ctrl-C.
      linewrap: true
    },
    Presets.shades_classic
  )
