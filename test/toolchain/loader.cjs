// Stands for a loader of the user. NODE_OPTIONS names it by a relative path, which does not exist in the folder of a node.
