/**
 * An AVL tree (Adelson-Velsky and Landis, 1962): the balanced tree of textbooks, to compare the
 * skip list with.
 */
interface Node<T> {
  readonly key: string;
  value: T;
  left: Node<T> | null;
  right: Node<T> | null;
  height: number;
}

type Branch<T> = Node<T> | null;

export class AvlTree<T> {
  #root: Branch<T> = null;
  readonly #probe: ((key: string) => void) | null;

  constructor(probe: ((key: string) => void) | null = null) {
    this.#probe = probe;
  }

  get height(): number {
    return heightOf(this.#root);
  }

  find(key: string): T | null {
    let at = this.#root;
    while (at !== null) {
      if (this.#probe !== null) this.#probe(at.key);
      if (key === at.key) return at.value;
      at = key < at.key ? at.left : at.right;
    }
    return null;
  }

  set(key: string, value: T): void {
    this.#root = insertInto(this.#root, key, value);
  }

  delete(key: string): void {
    this.#root = without(this.#root, key);
  }

  /**
   * Visits the tree's keys in order, from the first that is not before `start`, until `visit`
   * returns false.
   */
  visit(start: string, visit: (key: string, value: T) => boolean): void {
    const above: Node<T>[] = [];
    let at = this.#root;
    const descend = (): void => {
      while (at !== null) {
        if (at.key < start) {
          at = at.right;
        } else {
          above.push(at);
          at = at.left;
        }
      }
    };

    for (descend(); above.length > 0; descend()) {
      const next = above.pop();
      if (next === undefined || !visit(next.key, next.value)) return;
      at = next.right;
    }
  }
}

function heightOf<T>(node: Branch<T>): number {
  return node === null ? 0 : node.height;
}

function insertInto<T>(node: Branch<T>, key: string, value: T): Node<T> {
  if (node === null) return { key, value, left: null, right: null, height: 1 };
  if (key === node.key) node.value = value;
  else if (key < node.key) node.left = insertInto(node.left, key, value);
  else node.right = insertInto(node.right, key, value);
  return rebalance(node);
}

function without<T>(node: Branch<T>, key: string): Branch<T> {
  if (node === null) return null;
  if (key < node.key) {
    node.left = without(node.left, key);
  } else if (key > node.key) {
    node.right = without(node.right, key);
  } else {
    if (node.left === null) return node.right;
    if (node.right === null) return node.left;
    // Deletes a tree node that has two subtrees: the next key in order takes its place.
    let next = node.right;
    while (next.left !== null) next = next.left;
    const right = without(node.right, next.key);
    return rebalance({ key: next.key, value: next.value, left: node.left, right, height: 0 });
  }

  return rebalance(node);
}

/**
 * Balances a tree node whose two subtrees differ in height by at most two. Afterwards they differ
 * by at most one.
 */
function rebalance<T>(node: Node<T>): Node<T> {
  const lean = heightOf(node.left) - heightOf(node.right);
  if (lean > 1 && node.left !== null) {
    if (heightOf(node.left.left) < heightOf(node.left.right)) node.left = rotateLeft(node.left);
    return rotateRight(node);
  }
  if (lean < -1 && node.right !== null) {
    if (heightOf(node.right.right) < heightOf(node.right.left)) {
      node.right = rotateRight(node.right);
    }
    return rotateLeft(node);
  }

  return withHeight(node);
}

function rotateRight<T>(node: Node<T>): Node<T> {
  const top = node.left;
  if (top === null) return withHeight(node);
  node.left = top.right;
  top.right = withHeight(node);
  return withHeight(top);
}

function rotateLeft<T>(node: Node<T>): Node<T> {
  const top = node.right;
  if (top === null) return withHeight(node);
  node.right = top.left;
  top.left = withHeight(node);
  return withHeight(top);
}

function withHeight<T>(node: Node<T>): Node<T> {
  node.height = 1 + Math.max(heightOf(node.left), heightOf(node.right));
  return node;
}
