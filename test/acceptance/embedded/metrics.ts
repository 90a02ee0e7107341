import { sendHttp } from '../../process/processes.js'

/** The samples of a node's metrics whose name and labels match, in the exposition format. */
export async function fetchSamples(url: string, pattern: RegExp): Promise<string[]> {
  const { status, body } = await sendHttp(url, 'GET', '/metrics')
  if (status !== 200) throw new Error(`${url}/metrics returns ${status}: ${body}`)
  return body.split('\n').filter((line) => !line.startsWith('#') && pattern.test(line))
}

export const fetchMetricSum = async (url: string, pattern: RegExp): Promise<number> =>
  (await fetchSamples(url, pattern)).reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0)
