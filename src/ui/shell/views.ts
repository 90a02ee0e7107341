import type { FunctionComponent } from 'preact'
import { ActivityView } from '../activity/view.js'
import { AdminView } from '../admin/view.js'
import { ClusterView } from '../cluster/view.js'
import { KeysView } from '../keys/view.js'
import { LabView } from '../lab/view.js'

export interface View {
  /** The view's name in the URL, as in `#/keys`. */
  readonly name: string
  readonly title: string
  readonly Content: FunctionComponent
}

/** All views, in the order of the navigation. The first is shown for any unknown address. */
export const VIEWS: readonly [View, ...View[]] = [
  { name: 'cluster', title: 'Cluster', Content: ClusterView },
  { name: 'activity', title: 'Activity', Content: ActivityView },
  { name: 'keys', title: 'Keys', Content: KeysView },
  { name: 'admin', title: 'Administration', Content: AdminView },
  { name: 'lab', title: 'Fault lab', Content: LabView }
]
