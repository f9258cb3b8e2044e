# Publishes the console with brokers of its own: docs/guide/site.md. release.yml calls this after the gate.
name: Site
on: workflow_call
permissions:
  contents: write
concurrency: site
jobs:
  publish:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version-file: scripts/release/node-version
      - name: Take the site as it is, with the brokers of earlier releases
        run: |
          if git fetch --depth 1 origin site; then
            git worktree add ../site FETCH_HEAD
          else
            git worktree add --detach --no-checkout ../site
            git -C ../site checkout --orphan site
            git -C ../site rm -r --force --quiet --ignore-unmatch .
          fi
      - run: npm run site -- --into ../site
      - name: Publish
        run: |
          cd ../site
          git add --all
          if git diff --cached --quiet; then exit 0; fi
          git -c user.name=site -c user.email=site@users.noreply.github.com commit --quiet --message "Site of $GITHUB_REF_NAME"
          git push origin HEAD:refs/heads/site
