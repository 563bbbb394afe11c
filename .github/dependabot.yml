# Users cannot update the packages that the program bundles.
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    groups:
      small-updates:
        update-types: [minor, patch]
    ignore:
      # CONTRIBUTING.md has the steps for an update of Node, which also needs new checksums.
      - dependency-name: node
      - dependency-name: 'node-*-x64'
      - dependency-name: 'node-*-arm64'
      - dependency-name: '@types/node'
        update-types: ['version-update:semver-major']
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
