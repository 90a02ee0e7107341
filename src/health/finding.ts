import type { Finding } from '../ports/index.ts'

type Texts = Pick<Finding, 'what' | 'next'>

export const warning = (code: string, texts: Texts): Finding => ({ code, severity: 'warning', ...texts })
export const critical = (code: string, texts: Texts): Finding => ({ code, severity: 'critical', ...texts })
