import { Presets, SingleBar } from 'cli-progress'

/** Creates a progress bar on stderr, which `stop` erases. Without a terminal, it prints a line every two seconds. */
export const createProgressBar = (unit: string): SingleBar =>
  new SingleBar(
    {
      format: `{bar} {value}/{total} ${unit}, {status}`,
      barsize: 24,
      clearOnComplete: true,
      noTTYOutput: true,
      // Truncates long lines. The default turns off the terminal's wrapping, which would stay off after Ctrl-C.
      linewrap: true
    },
    Presets.shades_classic
  )
