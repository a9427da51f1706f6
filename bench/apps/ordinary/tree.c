#include "input.h"

struct branch {
  struct branch *left, *right;
  int key;
};

static struct branch* create(int key) {
  struct branch* node = malloc(sizeof *node);
  *node = (struct branch){NULL, NULL, key};
  return node;
}

static void insert(struct branch* node, int key) {
  while (key != node->key) {
    struct branch** child = key < node->key ? &node->left : &node->right;
    if (!*child) *child = create(key);
    node = *child;
  }
}

static int sum_of_depths(const struct branch* node, int depth) {
  return node ? depth + sum_of_depths(node->left, depth + 1) + sum_of_depths(node->right, depth + 1) : 0;
}

static void destroy(struct branch* node) {
  if (!node) return;
  destroy(node->left);
  destroy(node->right);
  free(node);
}

int run(void) {
  struct branch* root = create(2048);
  for (int at = 0; at < sizes.samples; at++) insert(root, samples[at]);
  int sum = sum_of_depths(root, 1);
  destroy(root);
  return sum;
}
