/** npm runs this before it publishes the clone itself, but not before it publishes a tarball. */
console.error(
  'A package that is published from the clone would install again all the packages that it bundles.\n' +
    'Publish the tarball instead: npm run package && npm publish ./raftkv-tui-*.tgz',
);
process.exit(1);
