export function appendTo<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: NoInfer<Item>): void {
  lists.getOrInsert(key, []).push(item)
}
