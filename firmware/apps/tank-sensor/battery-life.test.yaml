name: The battery lasts two years, although the network is away for a week in each month
version: 1

# wiring.yaml has the budget.
steps:
  - delay: 1h
  - measure: [delay: 20d, cut-link: 7d, delay: 3d]
